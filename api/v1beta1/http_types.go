package v1beta1

// HTTPURL is the address of a service.
//
// +kubebuilder:validation:MinLength=1
// +kubebuilder:validation:MaxLength=500
// +kubebuilder:validation:XValidation:rule="isURL(self) && self.matches('^https?://[^/@#?, ]+(/[^#?, ]*)?$')",message="write one http or https address without user, query and fragment, such as https://service.example.com:8443/path"
type HTTPURL string

// HTTPTLS configures TLS to an HTTP service. Certificate and host name are always verified.
type HTTPTLS struct {
	// caFrom selects the trusted CA certificates, in PEM format. Default: the image's CA
	// bundle.
	// +optional
	CAFrom *CertificateSource `json:"caFrom,omitempty"`

	// clientCertificateFrom selects the client certificate for mutual TLS.
	// +optional
	ClientCertificateFrom *ClientCertificateSource `json:"clientCertificateFrom,omitempty"`
}

// HTTPAuthentication is a basic or a bearer login.
//
// +kubebuilder:validation:XValidation:rule="has(self.tokenFrom) ? !(has(self.username) || has(self.usernameFrom) || has(self.passwordFrom)) : has(self.passwordFrom) && has(self.username) != has(self.usernameFrom)",message="write either tokenFrom, or passwordFrom with one of username and usernameFrom"
type HTTPAuthentication struct {
	// username is the user name for basic authentication, such as an API key.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +optional
	Username string `json:"username,omitempty"`

	// usernameFrom selects the user name, as an alternative to username.
	// +optional
	UsernameFrom *SecretSource `json:"usernameFrom,omitempty"`

	// passwordFrom selects the password for basic authentication.
	// +optional
	PasswordFrom *SecretSource `json:"passwordFrom,omitempty"`

	// tokenFrom selects a bearer token, instead of basic authentication.
	// +optional
	TokenFrom *SecretSource `json:"tokenFrom,omitempty"`
}

// HTTPHeader is sent with each request to an HTTP service.
//
// +kubebuilder:validation:XValidation:rule="has(self.value) != has(self.valueFrom)",message="write exactly one of value and valueFrom"
type HTTPHeader struct {
	// name is the header name. Accept, Connection, Content-*, Host and Transfer-Encoding are
	// reserved.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=100
	// +kubebuilder:validation:XValidation:rule="self.matches('^[-A-Za-z0-9_.]+$') && !self.matches('^(?i:accept|connection|content-.*|host|transfer-encoding)$')",message="write a name of letters, digits, '-', '_' and '.', and none of Accept, Connection, Content-*, Host and Transfer-Encoding"
	// +required
	Name string `json:"name,omitempty"`

	// value is the header value, in printable ASCII. Use valueFrom for secrets.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=1000
	// +kubebuilder:validation:Pattern=`^[ -~]+$`
	// +optional
	Value string `json:"value,omitempty"`

	// valueFrom selects the value, as an alternative to value. Requires https, except on
	// loopback.
	// +optional
	ValueFrom *SecretSource `json:"valueFrom,omitempty"`
}
