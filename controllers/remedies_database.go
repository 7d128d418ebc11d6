package controllers

import (
	"cmp"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
)

// Slots by which a report gives the cause of a connection problem.
const (
	slotNoSubjectAltName = "noSubjectAltName"
	slotParameterPrefix  = "parameter_"
)

// parameterAdvice says what to write instead of a refused URI parameter.
var parameterAdvice = map[string]string{
	"sslrootcert": "provide the certificates in spec.database.tls.caFrom, with mode VerifyCA or VerifyFull",
	"sslcert":     "provide the pair in spec.database.tls.clientCertificateFrom",
	"sslkey":      "provide the pair in spec.database.tls.clientCertificateFrom",
	"gssencmode":  "write gssencmode=disable",
	"pgbouncer":   "set spec.database.pooling to Transaction, or remove the parameter if the pooler is in session mode",
	"password":    "move it to postgresql://user:password@host",
}

func databaseCredentialsInvalid(spec *v1alpha1.OutboxRelaySpec, slots []string) string {
	for _, slot := range slots {
		if name, ok := strings.CutPrefix(slot, slotParameterPrefix); ok {
			return "parameter " + name + " of the URI in " + uriSource(spec) + " cannot be used: " +
				cmp.Or(parameterAdvice[name], "correct or remove it")
		}
	}
	if spec.Database.Host == "" {
		return sources(spec) + " cannot be read: write a URI as postgresql://user:password@host:port/database, with %40 for an @ in the password, and certificates as PEM"
	}
	objects, _ := meant(databaseSources(spec), slots)
	return cmp.Or(strings.Join(objects, " and "), sources(spec)) + " cannot be read: write username and password as text, and certificates as PEM"
}

func databaseRefusesLogin(spec *v1alpha1.OutboxRelaySpec, _ []string) string {
	objects, _ := meant(databaseSources(spec), []string{slotURI, slotUsername, slotPassword})
	return "the database refuses user or password: correct them in " + strings.Join(objects, " and ")
}

func databaseTLSFailed(spec *v1alpha1.OutboxRelaySpec, slots []string) string {
	if slices.Contains(slots, slotNoSubjectAltName) {
		return "the database's certificate has no subject alternative name: reissue it with one, or use spec.database.tls.mode VerifyCA and no stricter sslmode"
	}
	text := "the database's certificate is not accepted, or it speaks no TLS: check spec.database.tls and " + trust(spec)
	if mode := spec.Database.TLS.Mode; spec.Database.Host == "" && mode != "" && mode != v1alpha1.TLSVerifyFull {
		text += "; a stricter sslmode in the URI overrides mode " + string(mode)
	}
	return text
}

func brokerTLSFailed(spec *v1alpha1.OutboxRelaySpec, slots []string) string {
	if slices.Contains(slots, slotNoSubjectAltName) {
		return "the broker's certificate has no subject alternative name: reissue it with one, or set spec.kafka.tls.mode to VerifyCA"
	}
	return "no TLS connection to " + servers(spec) + ": its certificate is not accepted, or it speaks no TLS"
}
