package v1beta1

// Identity is a login with the pod's identity at a cloud provider. Set one
// provider.
//
// +kubebuilder:validation:XValidation:rule="[has(self.aws), has(self.azure), has(self.google)].exists_one(isSet, isSet)",message="write a provider: aws, azure or google, and only one"
// +kubebuilder:validation:XValidation:rule="!has(self.aws) || !has(self.caFrom)",message="aws takes no caFrom"
type Identity struct {
	// aws signs each login with the IAM role that the pod gets from IRSA or EKS Pod Identity.
	// The node's role is never used.
	// +optional
	AWS *AWSIdentity `json:"aws,omitempty"`

	// azure logs in to Azure Database for PostgreSQL with a Microsoft Entra token. Only for the
	// database, with tls.mode VerifyFull.
	// +optional
	Azure *AzureIdentity `json:"azure,omitempty"`

	// google logs in to Cloud SQL or Managed Service for Apache Kafka as a Google service
	// account. Requires tls.mode VerifyFull or, for the database, VerifyCA with tls.caFrom.
	// +optional
	Google *GoogleIdentity `json:"google,omitempty"`

	// caFrom selects the trusted CA certificates for the Azure or Google endpoints. Default: the
	// image's CA bundle.
	// +optional
	CAFrom *CertificateSource `json:"caFrom,omitempty"`
}

// AzureIdentity is a managed identity or application that has a federated credential for the
// fleet's service account, NAME-relay.
type AzureIdentity struct {
	// tenantID is the ID of the Entra tenant.
	// +required
	TenantID AzureID `json:"tenantID,omitempty"`

	// clientID is the client ID of the managed identity or application.
	// +required
	ClientID AzureID `json:"clientID,omitempty"`

	// endpoint is Entra's address. Default: `https://login.microsoftonline.com`.
	// +optional
	Endpoint CloudEndpoint `json:"endpoint,omitempty"`
}

// AzureID is the ID of a tenant or a client.
//
// +kubebuilder:validation:MinLength=1
// +kubebuilder:validation:MaxLength=36
// +kubebuilder:validation:XValidation:rule="self.matches('^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$')",message="write a UUID, such as 11111111-2222-3333-4444-555555555555"
type AzureID string

// CloudEndpoint is the address of a cloud provider's service that issues tokens.
//
// +kubebuilder:validation:MinLength=1
// +kubebuilder:validation:MaxLength=270
// +kubebuilder:validation:XValidation:rule="self.matches('^https://[a-zA-Z0-9.-]+(:[0-9]+)?/?$')",message="write https://HOST or https://HOST:PORT"
type CloudEndpoint string

// GoogleIdentity is a Google service account that the fleet's service account, NAME-relay,
// may impersonate.
type GoogleIdentity struct {
	// serviceAccount is the email address of the Google service account.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=254
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9-]+@[a-z0-9.-]+[.]gserviceaccount[.]com$')",message="write the address of a service account, such as relay@shop.iam.gserviceaccount.com"
	// +required
	ServiceAccount string `json:"serviceAccount,omitempty"`

	// provider is the workload identity provider that trusts the cluster. For GKE it is
	// `identitynamespace:PROJECT.svc.id.goog:ISSUER`, with the URL of the cluster's token
	// issuer. For another cluster it is
	// `//iam.googleapis.com/projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/NAME`.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=400
	// +kubebuilder:validation:XValidation:rule="self.matches('^identitynamespace:[a-z0-9.-]+[.]svc[.]id[.]goog:https://[a-zA-Z0-9./_:-]+$') || self.matches('^//iam[.]googleapis[.]com/projects/[0-9]+/locations/global/workloadIdentityPools/[a-z0-9-]+/providers/[a-z0-9-]+$')",message="write identitynamespace:PROJECT.svc.id.goog:ISSUER for GKE, or //iam.googleapis.com/projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/NAME"
	// +required
	Provider string `json:"provider,omitempty"`

	// stsEndpoint is the address of the Security Token Service, for example behind Private
	// Service Connect. Default: `https://sts.googleapis.com`.
	// +optional
	STSEndpoint CloudEndpoint `json:"stsEndpoint,omitempty"`

	// iamEndpoint is the address of the IAM credentials service. Default:
	// `https://iamcredentials.googleapis.com`.
	// +optional
	IAMEndpoint CloudEndpoint `json:"iamEndpoint,omitempty"`
}

// AWSIdentity is a login with IAM.
type AWSIdentity struct {
	// region is the server's region, such as eu-central-1.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=40
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z]+(-[a-z]+)+-[0-9]+$')",message="write a region, such as eu-central-1"
	// +required
	Region string `json:"region,omitempty"`
}

// ServiceAccount binds the fleet's own service account to a role of AWS. Azure and Google
// need no such binding.
//
// +kubebuilder:validation:XValidation:rule="has(self.aws)",message="write a provider: aws"
type ServiceAccount struct {
	// aws annotates the account for IRSA. EKS Pod Identity does not need it.
	// +optional
	AWS *AWSRole `json:"aws,omitempty"`
}

// AWSRole is an IAM role that trusts the fleet's service account.
type AWSRole struct {
	// roleARN is the role's ARN, such as arn:aws:iam::111122223333:role/orders-relay.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=2048
	// +kubebuilder:validation:XValidation:rule="self.matches('^arn:aws[a-z-]*:iam::[0-9]{12}:role/[!-~]+$')",message="write the ARN of a role, such as arn:aws:iam::111122223333:role/orders-relay"
	// +required
	RoleARN string `json:"roleARN,omitempty"`
}
