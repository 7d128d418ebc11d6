package secret

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/problem"
)

// This file diagnoses unusable certificate and key files, such as a keystore in place of PEM. It
// looks only at files that the TLS library has refused, so it cannot refuse one that works.

// pemFile is a file that should hold PEM.
type pemFile struct{ path, content string }

func (r *Reader) readPEM(detail, setting, path string) pemFile {
	return pemFile{path, r.read(detail, setting, path, strings.TrimSpace)}
}

func fileProblem(files, fault string, details ...string) error {
	return problem.WithCode(problem.CredentialsInvalid, errors.New(problem.FileFault(files, fault)), append(details, fault)...)
}

// caProblem explains why a CA file has no usable certificate. A keystore is reported as a
// truststore, so that the suggested conversion leaves out private keys: its result may go into a
// ConfigMap.
func caProblem(detail string, ca pemFile) error {
	fault := faultOf(ca.content, problem.DetailNoCertificate)
	switch fault {
	case problem.DetailKeystore:
		fault = problem.DetailTruststore
	case problem.DetailJavaKeystore:
		fault = problem.DetailJavaTruststore
	}
	return fileProblem("the CA file "+ca.path, fault, detail)
}

// pairProblem explains why a client certificate and its key cannot be used. cause is the TLS
// library's error.
func pairProblem(certificate, key pemFile, cause error) error {
	certificateName, keyName := "the client certificate file "+certificate.path, "the key file "+key.path
	both := certificateName + " and " + keyName
	chain := chainOf(certificate.content)
	fitsKey := func(b *pem.Block) bool { return isPair(string(pem.EncodeToMemory(b)), key.content) }
	switch {
	case isPair(key.content, certificate.content):
		return fileProblem(both, problem.DetailSwappedPair, problem.DetailCertificate, problem.DetailKey)
	case leafOf(certificate.content) == nil:
		return fileProblem(certificateName, faultOf(certificate.content, problem.DetailNoCertificate), problem.DetailCertificate)
	case slices.ContainsFunc(chain[1:], fitsKey):
		return fileProblem(certificateName, problem.DetailChainOrder, problem.DetailCertificate)
	case strings.Contains(cause.Error(), "does not match public key"): // The error has no type; a test pins the text.
		return fileProblem(both, problem.DetailOtherKey, problem.DetailCertificate, problem.DetailKey)
	case slices.ContainsFunc(blocksOf(key.content), isEncrypted):
		return fileProblem(keyName, problem.DetailEncryptedKey, problem.DetailKey)
	default:
		return fileProblem(keyName, faultOf(key.content, problem.DetailNoKey), problem.DetailKey)
	}
}

func isPair(certificate, key string) bool {
	_, err := tls.X509KeyPair([]byte(certificate), []byte(key))
	return err == nil
}

// isEncrypted reports whether a private key is encrypted, in PKCS#8 or OpenSSL's traditional
// format.
func isEncrypted(key *pem.Block) bool {
	return key.Type == "ENCRYPTED PRIVATE KEY" || key.Headers["DEK-Info"] != ""
}

func blocksOf(content string) (blocks []*pem.Block) {
	for block, rest := pem.Decode([]byte(content)); block != nil; block, rest = pem.Decode(rest) {
		blocks = append(blocks, block)
	}
	return blocks
}

func chainOf(content string) []*pem.Block {
	return slices.DeleteFunc(blocksOf(content), func(b *pem.Block) bool { return b.Type != "CERTIFICATE" })
}

// leafOf returns the first certificate, or nil if that is missing or malformed.
func leafOf(content string) *x509.Certificate {
	chain := chainOf(content)
	if len(chain) == 0 {
		return nil
	}
	leaf, _ := x509.ParseCertificate(chain[0].Bytes)
	return leaf
}

var (
	escapedPEM = regexp.MustCompile(`-----BEGIN [A-Z ]+-----\\[rn]`)
	oneLinePEM = regexp.MustCompile(`-----BEGIN [A-Z ]+-----.*-----END `)
)

// faultOf recognizes common wrong encodings of a PEM file, and returns the matching problem detail.
// It returns unknown if none matches.
func faultOf(content, unknown string) string {
	decoded, _ := base64.StdEncoding.DecodeString(content) // A partial result is enough to recognize the format.
	switch {
	case binaryFormat(content) != "":
		return binaryFormat(content)
	case escapedPEM.MatchString(content):
		return problem.DetailEscapedPEM
	case oneLinePEM.MatchString(content):
		return problem.DetailOneLinePEM
	case strings.Contains(string(decoded), "-----BEGIN "), binaryFormat(string(decoded)) != "":
		return problem.DetailBase64
	default:
		return unknown
	}
}

// binaryFormat recognizes a keystore or DER file, and returns its problem detail or "". It checks
// only the first bytes, because trimming may have cut off the last ones.
func binaryFormat(content string) string {
	const sequence, longLength = 0x30, 0x80
	if strings.HasPrefix(content, "\xFE\xED\xFE\xED") {
		return problem.DetailJavaKeystore
	}
	if len(content) < 2 || content[0] != sequence {
		return ""
	}
	header := 2 + max(0, int(content[1])-longLength)
	for start, detail := range firstElements {
		if strings.HasPrefix(content[min(header, len(content)):], start) {
			return detail
		}
	}
	return ""
}

// firstElements identifies a binary file by the first element in its ASN.1 sequence: version 3 for
// a PKCS#12 keystore, version 0 or 1 for a key, and another sequence for a certificate.
var firstElements = map[string]string{
	"\x02\x01\x03": problem.DetailKeystore,
	"\x02\x01\x00": problem.DetailDERKey,
	"\x02\x01\x01": problem.DetailDERKey,
	"\x30\x81":     problem.DetailDERCertificate,
	"\x30\x82":     problem.DetailDERCertificate,
}
