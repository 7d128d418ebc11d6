package v1beta1

// Pooling is the mode of the connection pooler in front of PostgreSQL.
//
// +kubebuilder:validation:Enum=Session;Transaction
type Pooling string

const (
	// PoolingSession: a connection keeps its server session.
	PoolingSession Pooling = "Session"
	// PoolingTransaction: each transaction may run in a different server session.
	PoolingTransaction Pooling = "Transaction"
)

// ClientCertificateSource is a certificate with its key in a Secret of the same
// namespace.
type ClientCertificateSource struct {
	// secretRef selects the Secret with the certificate and private key.
	// +required
	SecretRef ClientCertificateReference `json:"secretRef,omitzero"`
}

// ClientCertificateReference names a Secret with a certificate and its key.
type ClientCertificateReference struct {
	// name is the Secret's name.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')",message="write the name of a Secret in this namespace: lower case letters, digits, '-' and '.'"
	// +required
	Name string `json:"name,omitempty"`

	// certificateKey is the key that holds the PEM certificate. Default: tls.crt.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..') && self != '.'",message="write a key of the Secret's data: letters, digits, '-', '_' and '.', not starting with two dots"
	// +optional
	CertificateKey string `json:"certificateKey,omitempty"`

	// privateKeyKey is the key that holds the PEM private key. Default: tls.key.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^[-._a-zA-Z0-9]+$') && !self.startsWith('..') && self != '.'",message="write a key of the Secret's data: letters, digits, '-', '_' and '.', not starting with two dots"
	// +optional
	PrivateKeyKey string `json:"privateKeyKey,omitempty"`
}

// KafkaTLS configures TLS to the brokers.
//
// +kubebuilder:validation:XValidation:rule="!has(self.caFrom) || !has(self.mode) || self.mode in ['VerifyFull', 'VerifyCA']",message="caFrom is not used with mode Require: write mode VerifyFull or VerifyCA, or leave caFrom out"
type KafkaTLS struct {
	// mode is VerifyFull (verify certificate and host name), VerifyCA (skip the host name
	// if caFrom has your own CA) or Require (encrypt without verification). Default: VerifyFull.
	// +kubebuilder:validation:Enum=VerifyFull;VerifyCA;Require
	// +optional
	Mode string `json:"mode,omitempty"`

	// caFrom selects the trusted CA certificates, in PEM format. Requires mode VerifyFull
	// or VerifyCA. Default: the image's CA bundle.
	// +optional
	CAFrom *CertificateSource `json:"caFrom,omitempty"`

	// clientCertificateFrom selects the client certificate for mutual TLS. A Strimzi user
	// Secret has the keys user.crt and user.key.
	// +optional
	ClientCertificateFrom *ClientCertificateSource `json:"clientCertificateFrom,omitempty"`
}

// KafkaAuthentication configures SASL.
//
// +kubebuilder:validation:XValidation:rule="self.type == 'OAUTHBEARER' ? [has(self.oauth), has(self.tokenFrom), has(self.identity)].exists_one(isSet, isSet) : !has(self.oauth) && !has(self.tokenFrom) && !has(self.identity)",message="write oauth with type OAUTHBEARER, or tokenFrom instead of oauth, or identity; other types take none of them"
// +kubebuilder:validation:XValidation:rule="self.type == 'OAUTHBEARER' || !has(self.extensions)",message="extensions are only for type OAUTHBEARER"
// +kubebuilder:validation:XValidation:rule="self.type == 'OAUTHBEARER' || has(self.username) != has(self.usernameFrom)",message="write exactly one of username and usernameFrom"
// +kubebuilder:validation:XValidation:rule="self.type == 'OAUTHBEARER' || has(self.passwordFrom)",message="write passwordFrom: PLAIN and SCRAM need a password"
// +kubebuilder:validation:XValidation:rule="self.type != 'OAUTHBEARER' || !(has(self.username) || has(self.usernameFrom) || has(self.passwordFrom))",message="OAUTHBEARER takes no username and no password: write oauth alone, or tokenFrom, or identity"
type KafkaAuthentication struct {
	// type is the SASL mechanism.
	// +kubebuilder:validation:Enum=PLAIN;SCRAM-SHA-256;SCRAM-SHA-512;OAUTHBEARER
	// +required
	Type string `json:"type,omitempty"`

	// username is the SASL user name. PLAIN and SCRAM require either username or
	// usernameFrom. Not allowed with OAUTHBEARER.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +optional
	Username string `json:"username,omitempty"`

	// usernameFrom selects the SASL user name, as an alternative to username.
	// +optional
	UsernameFrom *SecretSource `json:"usernameFrom,omitempty"`

	// passwordFrom selects the password. Required with PLAIN and SCRAM, not allowed with
	// OAUTHBEARER.
	// +optional
	PasswordFrom *SecretSource `json:"passwordFrom,omitempty"`

	// oauth fetches tokens with the client credentials grant. Only for OAUTHBEARER, which
	// requires one of oauth, tokenFrom and identity.
	// +optional
	OAuth *OAuth `json:"oauth,omitempty"`

	// tokenFrom selects a bearer token that another program renews. Only for OAUTHBEARER, as an
	// alternative to oauth.
	// +optional
	TokenFrom *SecretSource `json:"tokenFrom,omitempty"`

	// identity logs in to Amazon MSK or Google's Managed Kafka with the pod's identity. Only for
	// OAUTHBEARER, as an alternative to oauth.
	// +optional
	Identity *Identity `json:"identity,omitempty"`

	// extensions are SASL extensions for OAUTHBEARER, such as Confluent Cloud's logicalCluster
	// and identityPoolId. Names can contain only letters, and values up to 500 printable ASCII
	// characters.
	// +kubebuilder:validation:MaxProperties=10
	// +kubebuilder:validation:XValidation:rule="self.all(k, k.matches('^[A-Za-z]+$') && k != 'auth')",message="write extension names in letters only, such as logicalCluster; auth is reserved"
	// +optional
	Extensions *map[string]ExtensionValue `json:"extensions,omitempty"` // A pointer keeps this struct comparable.
}

// ExtensionValue is the value of a SASL extension.
//
// +kubebuilder:validation:MaxLength=500
// +kubebuilder:validation:XValidation:rule="self.matches('^[ -~]+$')",message="write an extension value in printable ASCII, not empty"
type ExtensionValue string

// OAuth is the client credentials grant of RFC 6749.
type OAuth struct {
	// tokenEndpoint is the URL that issues tokens. It must use https, except on loopback.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=500
	// +kubebuilder:validation:XValidation:rule="isURL(self) && (self.matches('^https://[^/@#? ]+([/?][^# ]*)?$') || self.matches('^http://(localhost|127([.][0-9]{1,3}){3}|[[]::1[]])(:[0-9]+)?([/?][^# ]*)?$'))",message="write an https address without user and fragment (http only on loopback), such as https://login.example.com/oauth2/token"
	// +required
	TokenEndpoint string `json:"tokenEndpoint,omitempty"`

	// clientID is the OAuth client ID.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +required
	ClientID string `json:"clientID,omitempty"`

	// clientSecretFrom selects the OAuth client secret.
	// +required
	ClientSecretFrom SecretSource `json:"clientSecretFrom,omitzero"`

	// scope is the scope to request.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=500
	// +optional
	Scope string `json:"scope,omitempty"`

	// audience is the audience to request.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=500
	// +optional
	Audience string `json:"audience,omitempty"`

	// caFrom selects the trusted CA certificates for the token endpoint. Default: the
	// image's CA bundle.
	// +optional
	CAFrom *CertificateSource `json:"caFrom,omitempty"`
}
