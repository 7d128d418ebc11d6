package settings

import (
	"cmp"
	"regexp"
)

// Database says how to reach the outbox.
type Database struct {
	// URIFile is a file with the connection URI, including the password. It is read for each new
	// connection.
	URIFile string `json:"uriFile,omitempty"`
	// Host is a host name or an IP address.
	Host string `json:"host,omitempty"`
	// Port is the server's port, from 1 to 65535. Default: 5432.
	Port int `json:"port,omitempty"`
	// Name is the name of the database.
	Name string `json:"name,omitempty"`
	// Username is the role's name.
	Username string `json:"username,omitempty"`
	// UsernameFile is a file with the role's name, instead of username.
	UsernameFile string `json:"usernameFile,omitempty"`
	// PasswordFile is a file with the role's password.
	PasswordFile string `json:"passwordFile,omitempty"`
	// Identity logs in with a cloud identity, instead of passwordFile or the password in the URI. It
	// requires TLS.
	Identity *Identity `json:"identity,omitempty"`

	// TLS configures TLS. If you use `--database-url` and leave this key out, the URL's sslmode
	// applies.
	TLS TLS `json:"tls,omitzero"`
	// Pooling is the mode of a pooler in front of the database. Transaction requires claims in rows.
	// Default: Session.
	Pooling Pooling `json:"pooling,omitempty"`

	// url is the value of --database-url. It may hold a password, so it is never written to a file,
	// and is a pointer so that printing the struct does not show it.
	url *string
	// uriFlag is the flag that has set URIFile, if any.
	uriFlag string
}

// Pooling is the mode of a connection pooler in front of the database.
type Pooling string

const (
	// PoolingSession: a connection keeps its server session. The default.
	PoolingSession Pooling = "Session"
	// PoolingTransaction: a pooler gives each transaction any session.
	PoolingTransaction Pooling = "Transaction"
)

// TLSMode is the level of server verification, named after PostgreSQL's sslmode.
type TLSMode string

const (
	// TLSVerifyFull: encrypted, certificate and host name are checked. The default.
	TLSVerifyFull TLSMode = "VerifyFull"
	// TLSVerifyCA: like TLSVerifyFull, but with the user's own CA the host name is not checked.
	TLSVerifyCA TLSMode = "VerifyCA"
	// TLSRequire: encrypted, nothing is checked.
	TLSRequire TLSMode = "Require"
	// TLSDisable: not encrypted. Only for a database; a broker without TLS has no
	// TLS section.
	TLSDisable TLSMode = "Disable"
)

// TLS configures server verification and the client certificate.
type TLS struct {
	// Mode sets how the server is verified. VerifyCA skips the host name if caFile has your own CA.
	// Only the database allows Disable. Default: VerifyFull.
	Mode TLSMode `json:"mode,omitempty"`
	// CAFile is a PEM file with the certificates to trust. Default: the system's.
	CAFile string `json:"caFile,omitempty"`
	// CertificateFile is a PEM file with the client certificate.
	CertificateFile string `json:"certificateFile,omitempty"`
	// PrivateKeyFile is a file with its private key. Set both or neither.
	PrivateKeyFile string `json:"privateKeyFile,omitempty"`
}

// Kafka says how to reach the broker.
type Kafka struct {
	// BootstrapServers lists up to 20 brokers, as host:port. Default: required.
	BootstrapServers []string `json:"bootstrapServers"`
	// TLS enables TLS, even if it is empty. Default: no TLS.
	TLS *TLS `json:"tls,omitempty"`
	// Authentication configures SASL. PLAIN and OAUTHBEARER require TLS. Default: none.
	Authentication *Authentication `json:"authentication,omitempty"`
	// Compression is the codec for record batches, which all consumers must support. Default: None.
	Compression Compression `json:"compression,omitempty"`
	// Partitioner is the hash that assigns keys to partitions. Changing it moves keys to other
	// partitions. Default: Murmur2.
	Partitioner Partitioner `json:"partitioner,omitempty"`
	// ClientID is the client.id of all connections, at most 255 printable ASCII characters. Default:
	// `relayfleet`, followed by a space and `$POD_NAME` if that is set.
	ClientID string `json:"clientID,omitempty"`
}

// Compression is how record batches are compressed.
type Compression string

// The compressions.
const (
	LZ4             Compression = "LZ4"
	Zstd            Compression = "Zstd"
	Gzip            Compression = "Gzip"
	CompressionNone Compression = "None"
)

// Partitioner is how a record's key decides its partition.
type Partitioner string

// The partitioners are the defaults of Java's producer, librdkafka and sarama, in this order.
const (
	Murmur2 Partitioner = "Murmur2"
	CRC32   Partitioner = "CRC32"
	FNV1a   Partitioner = "FNV1a"
)

// Partitioners returns all partitioners, with the default first.
func Partitioners() []Partitioner { return []Partitioner{Murmur2, CRC32, FNV1a} }

// Mechanism is a SASL mechanism.
type Mechanism string

// The mechanisms.
const (
	Plain       Mechanism = "PLAIN"
	ScramSHA256 Mechanism = "SCRAM-SHA-256"
	ScramSHA512 Mechanism = "SCRAM-SHA-512"
	OAuthBearer Mechanism = "OAUTHBEARER"
)

// Authentication says how the relay logs in to the broker. Its files are read at
// each new connection.
type Authentication struct {
	// Type is the SASL mechanism. Default: required.
	Type Mechanism `json:"type"`
	// Username is the user name for PLAIN and SCRAM.
	Username string `json:"username,omitempty"`
	// UsernameFile is a file with the user name, instead of username.
	UsernameFile string `json:"usernameFile,omitempty"`
	// PasswordFile is a file with the password for PLAIN and SCRAM.
	PasswordFile string `json:"passwordFile,omitempty"`
	// OAuth fetches OAUTHBEARER tokens with the client credentials grant.
	OAuth *OAuth `json:"oauth,omitempty"`
	// TokenFile is a file with an OAUTHBEARER token that another program renews, instead of oauth.
	TokenFile string `json:"tokenFile,omitempty"`
	// Identity gets OAUTHBEARER tokens from AWS or Google, instead of oauth.
	Identity *Identity `json:"identity,omitempty"`
	// Extensions are the SASL extensions of an OAUTHBEARER login.
	Extensions map[string]string `json:"extensions,omitempty"`
}

// OAuth is the client credentials grant of RFC 6749, section 4.4.
type OAuth struct {
	// TokenEndpoint is the URL that issues tokens. It must use https, except on loopback. Default:
	// required.
	TokenEndpoint string `json:"tokenEndpoint"`
	// ClientID is the client's ID. Default: required.
	ClientID string `json:"clientID"`
	// ClientSecretFile is a file with the client secret. Default: required.
	ClientSecretFile string `json:"clientSecretFile"`
	// Scope is the scope to request.
	Scope string `json:"scope,omitempty"`
	// Audience is the audience to request.
	Audience string `json:"audience,omitempty"`
	// CAFile is a file with the certificates to trust for the endpoint. Default: the system's.
	CAFile string `json:"caFile,omitempty"`
}

// Identity is a login with the process's identity at a cloud provider. It has one field per
// provider.
type Identity struct {
	// AWS signs each login with IAM credentials from IRSA, EKS Pod Identity, an ECS task or
	// AWS_ACCESS_KEY_ID.
	AWS *AWSIdentity `json:"aws,omitempty"`
	// Azure logs in to the database with a Microsoft Entra token. It requires tls.mode VerifyFull.
	Azure *AzureIdentity `json:"azure,omitempty"`
	// Google logs in as a Google service account. It requires tls.mode VerifyFull or, for the
	// database, VerifyCA with tls.caFile.
	Google *GoogleIdentity `json:"google,omitempty"`
	// CAFile is a file with the certificates to trust for the Azure or Google endpoints. Default: the
	// system's.
	CAFile string `json:"caFile,omitempty"`
}

// AzureIdentity is a managed identity or application that has a federated credential for the
// workload.
type AzureIdentity struct {
	// TenantID is the ID of the Entra tenant. Default: required.
	TenantID string `json:"tenantID"`
	// ClientID is the client ID of the managed identity or application. Default: required.
	ClientID string `json:"clientID"`
	// TokenFile is a file with the workload's own token, which is read for each exchange with Entra.
	// Default: required.
	TokenFile string `json:"tokenFile"`
	// Endpoint is Entra's address. Default: `https://login.microsoftonline.com`.
	Endpoint string `json:"endpoint,omitempty"`
}

// GoogleIdentity is a Google service account that the workload may impersonate.
type GoogleIdentity struct {
	// ServiceAccount is the email address of the Google service account. Default: required.
	ServiceAccount string `json:"serviceAccount"`
	// Provider is the workload identity provider that trusts the issuer of the workload's token.
	// Default: required.
	Provider string `json:"provider"`
	// TokenFile is a file with the workload's own token, which is read for each exchange with Google.
	// Default: required.
	TokenFile string `json:"tokenFile"`
	// STSEndpoint is the address of the Security Token Service. Default: `https://sts.googleapis.com`.
	STSEndpoint string `json:"stsEndpoint,omitempty"`
	// IAMEndpoint is the address of the IAM credentials service. Default:
	// `https://iamcredentials.googleapis.com`.
	IAMEndpoint string `json:"iamEndpoint,omitempty"`
}

// AWSIdentity is a login with IAM.
type AWSIdentity struct {
	// Region is the server's region, such as eu-central-1. Default: required.
	Region string `json:"region"`
}

// HTTPTLS configures TLS to an HTTP service. Certificate and host name are always verified.
type HTTPTLS struct {
	// CAFile is a PEM file with the certificates to trust. Default: the system's.
	CAFile string `json:"caFile,omitempty"`
	// CertificateFile is a PEM file with the client certificate.
	CertificateFile string `json:"certificateFile,omitempty"`
	// PrivateKeyFile is a file with its private key. Set both or neither.
	PrivateKeyFile string `json:"privateKeyFile,omitempty"`
}

// HTTPAuthentication is a basic or a bearer login. Its files are read for each request.
type HTTPAuthentication struct {
	// Username is the user name for basic authentication.
	Username string `json:"username,omitempty"`
	// UsernameFile is a file with the user name, instead of username.
	UsernameFile string `json:"usernameFile,omitempty"`
	// PasswordFile is a file with the password for basic authentication.
	PasswordFile string `json:"passwordFile,omitempty"`
	// TokenFile is a file with a bearer token, instead of basic authentication.
	TokenFile string `json:"tokenFile,omitempty"`
}

// HTTPHeader is sent with each request to an HTTP service. Write one of value and valueFile.
type HTTPHeader struct {
	// Name is the header name. Accept, Connection, Content-*, Host and Transfer-Encoding are reserved.
	// Default: required.
	Name string `json:"name"`
	// Value is the header value, in printable ASCII. Use valueFile for secrets.
	Value string `json:"value,omitempty"`
	// ValueFile is a file with the value, which is read for each request. It requires https, except on
	// loopback.
	ValueFile string `json:"valueFile,omitempty"`
}

// MaxHTTPHeaders is the number of headers that one service may have.
const MaxHTTPHeaders = 10

// WithURL returns d with a connection URL from the command line. Unless d.TLS is set, the URL's own
// TLS parameters apply.
func (d Database) WithURL(url string) Database {
	d.url = &url
	return d
}

// URL returns the connection URL from the command line (see WithURL), or "".
func (d Database) URL() string {
	if d.url == nil {
		return ""
	}
	return *d.url
}

// WithURIFlag returns d with the name of the flag that has set its URIFile.
func (d Database) WithURIFlag(flag string) Database {
	d.uriFlag = flag
	return d
}

// URIFileSetting names the flag or the key that has set URIFile, for error messages.
func (d Database) URIFileSetting() string { return cmp.Or(d.uriFlag, "database.uriFile") }

// URLDecidesTLS reports whether TLS is left to the URL's own parameters.
func (d Database) URLDecidesTLS() bool { return d.url != nil && d.TLS == TLS{} }

// connectionString matches a URI, also one without its scheme, and the keyword forms of libpq and
// .NET.
var connectionString = regexp.MustCompile(`(?i)://|^[^/]*:([^/\\][^/]*)?@|^\W*postgres(ql)?:|(^|[\s;?&'"])(password|pwd)\s*=`)

// LooksLikeURI reports whether text may be a connection string. Messages must not quote such text,
// because it may contain a password.
func LooksLikeURI(text string) bool { return connectionString.MatchString(text) }

// fileName refuses a URI, so that the relay does not wait for a file of that name to appear.
func (p *problems) fileName(path, value string) {
	p.check(!LooksLikeURI(value), path,
		"must be the path of a file, not a URI: write the value into a file, or give a database's URI with --database-url")
}
