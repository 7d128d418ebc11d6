package v1alpha1

// Identity is a login with the pod's identity at a cloud provider. It has one field per
// provider.
//
// +kubebuilder:validation:XValidation:rule="has(self.aws)",message="write a provider: aws"
type Identity struct {
	// aws signs each login with the IAM role that IRSA or EKS Pod Identity gives to the
	// pod. Relays never use the node's role.
	// +optional
	AWS *AWSIdentity `json:"aws,omitempty"`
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

// ServiceAccount binds the fleet's own service account to a role of a cloud provider. It has
// one field per provider.
//
// +kubebuilder:validation:XValidation:rule="has(self.aws)",message="write a provider: aws"
type ServiceAccount struct {
	// aws annotates the account for IRSA. EKS Pod Identity does not need it.
	// +optional
	AWS *AWSRole `json:"aws,omitempty"`
}

// AWSRole is an IAM role that trusts the fleet's service account.
type AWSRole struct {
	// roleARN names the role, such as arn:aws:iam::111122223333:role/orders-relay.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=2048
	// +kubebuilder:validation:XValidation:rule="self.matches('^arn:aws[a-z-]*:iam::[0-9]{12}:role/[!-~]+$')",message="write the ARN of a role, such as arn:aws:iam::111122223333:role/orders-relay"
	// +required
	RoleARN string `json:"roleARN,omitempty"`
}
