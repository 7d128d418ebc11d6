package problem

// This file has the details and messages about the relay's own certificate files, for all servers
// alike.

// These details of CredentialsInvalid say what is wrong with a certificate or key file. Each
// accompanies the details that name the files.
const (
	DetailNoCertificate  = "noCertificate"
	DetailNoKey          = "noKey"
	DetailEncryptedKey   = "encryptedKey"
	DetailKeystore       = "keystore"
	DetailTruststore     = "truststore"
	DetailJavaKeystore   = "javaKeystore"
	DetailJavaTruststore = "javaTruststore"
	DetailDERCertificate = "derCertificate"
	DetailDERKey         = "derKey"
	DetailBase64         = "base64"
	DetailEscapedPEM     = "escapedPEM"
	DetailOneLinePEM     = "oneLinePEM"
	DetailChainOrder     = "chainOrder"
	DetailOtherKey       = "otherKey"
	DetailSwappedPair    = "swappedPair"
)

// fileFaults has the message for each of these details, which follows the names of the files. The
// commands have no backslash or double quote, so that they can be copied from a JSON log.
var fileFaults = []Variant{
	{DetailNoCertificate, "holds no valid PEM certificate: it needs a complete block from BEGIN CERTIFICATE to END CERTIFICATE"},
	{DetailNoKey, "holds no valid PEM private key of type RSA, ECDSA or Ed25519"},
	{DetailEncryptedKey, "is encrypted with a passphrase: decrypt it with `openssl pkey -in FILE -out new.pem`"},
	{DetailKeystore, "is a PKCS#12 keystore, not PEM: convert it with `openssl pkcs12 -in FILE -nodes -out new.pem`" + servesAsBoth},
	{DetailTruststore, "is a PKCS#12 truststore, not PEM: convert it with `openssl pkcs12 -in FILE -nokeys -out new.pem`"},
	{DetailJavaKeystore, "is a Java keystore, not PEM: convert it with `keytool -importkeystore -srckeystore FILE " +
		"-destkeystore new.p12 -deststoretype PKCS12 && openssl pkcs12 -in new.p12 -nodes -out new.pem`" + servesAsBoth},
	{DetailJavaTruststore, "is a Java truststore, not PEM: convert it with `keytool -list -rfc -keystore FILE > new.pem`"},
	{DetailDERCertificate, "is a certificate in DER, not PEM: convert it with `openssl x509 -inform DER -in FILE -out new.pem`"},
	{DetailDERKey, "is a key in DER, not PEM: convert it with `openssl pkey -inform DER -in FILE -out new.pem`"},
	{DetailBase64, "is encoded in Base64, but must be plain PEM: decode it with `base64 -d < FILE > new.pem`"},
	{DetailEscapedPEM, "is PEM on one line, with escaped line breaks: restore them with `xargs -0 printf %b < FILE > new.pem`"},
	{DetailOneLinePEM, "is PEM on one line: restore its line breaks with `perl -pe 's|-----[A-Z ]+-----|$/.$&.$/|ge' FILE > new.pem`"},
	{DetailChainOrder, "has its chain in the wrong order: put the key's own certificate first with " +
		"`openssl pkcs12 -export -in FILE -inkey KEY -passout pass: | openssl pkcs12 -passin pass: -nokeys -out new.pem`"},
	{DetailOtherKey, "do not belong together, because the key is that of another certificate: use the key that was issued with this one"},
	{DetailSwappedPair, "are swapped, so that each holds what the other should: exchange them"},
}

const servesAsBoth = ", and use the result as both certificate and key"

// FileFault returns the log message for a faulty certificate or key file. The message begins with
// files.
func FileFault(files, detail string) string {
	for _, v := range fileVariants(files) {
		if v.Detail == detail {
			return v.Message
		}
	}
	return files + " cannot be read"
}

func fileVariants(files string) (variants []Variant) {
	for _, fault := range fileFaults {
		variants = append(variants, Variant{fault.Detail, files + " " + fault.Message})
	}
	return variants
}

// These details say why a server has refused the relay's TLS handshake or client certificate.
const (
	DetailClientCertificateMissing = "clientCertificateMissing"
	DetailClientCertificateExpired = "clientCertificateExpired"
	DetailClientCertificateEarly   = "clientCertificateEarly"
	DetailClientCertificateUsage   = "clientCertificateUsage"
	DetailClientCertificateRefused = "clientCertificateRefused"
	// DetailTLSAlert: the server has sent an alert that does not concern a certificate.
	DetailTLSAlert = "tlsAlert"
	// DetailHangUpAfterTLS: a broker has hung up right after the handshake, without an alert.
	DetailHangUpAfterTLS = "hangUpAfterTLS"
	// These two come with AuthenticationFailed instead of TLSFailed, because PostgreSQL completes
	// the TLS handshake and only then refuses the login.
	DetailClientCertificateUnsent = "clientCertificateUnsent"
	DetailClientCertificateUser   = "clientCertificateUser"
)

// alertVariants returns the messages for a server that aborts the TLS handshake. section is the
// part of the spec that has the field tls.
func alertVariants(server, section string) []Variant {
	field := section + ".tls.clientCertificateFrom"
	refuses := server + " refuses the relays' client certificate in " + field
	return []Variant{
		{DetailClientCertificateMissing, server + " requires a client certificate for TLS, and the relays have none: set " + field},
		{DetailClientCertificateExpired, refuses + ", which has expired: renew it"},
		{DetailClientCertificateEarly, refuses + ", which is not valid yet: check its start date and the clocks"},
		{DetailClientCertificateUsage, refuses + ", which is not meant for clients: reissue it with the extended key usage clientAuth"},
		{DetailClientCertificateRefused, refuses + ": check that the server trusts its issuer, and that it includes any intermediate CAs"},
		{DetailTLSAlert, server + " ends the TLS handshake with an alert, which the relays' logs quote: " +
			"check that it allows TLS 1.2 or later, and whether it requires a client certificate in " + field},
	}
}

var hangUpAfterTLS = Variant{DetailHangUpAfterTLS, "{brokers} closes the connection right after the TLS handshake: " +
	"it may require a client certificate, or refuse the relays' one; check spec.kafka.tls.clientCertificateFrom"}

// certificateLoginVariants are for a database that demands a client certificate at the login.
var certificateLoginVariants = []Variant{
	{DetailClientCertificateUnsent, "the login is refused, because the database requires a client certificate and got none: " +
		"provide one in spec.database.tls.clientCertificateFrom; if there is one, the server does not ask for its issuer: " +
		"add any intermediate CAs to the certificate, or its CA to the server's ssl_ca_file"},
	{DetailClientCertificateUser, "the login is refused, because the relays' client certificate is not issued to this user: " +
		"provide one whose Common Name is the user's name in spec.database.tls.clientCertificateFrom, or map the name in pg_ident.conf"},
}
