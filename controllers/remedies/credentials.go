package remedies

import (
	"cmp"
	"fmt"
	"strings"

	"k8s.io/utils/ptr"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// credentialFile says where a mounted credential comes from, for use in messages. For example,
// object is `Secret "db" with key "uri"` and field is "spec.database.uriFrom".
type credentialFile struct{ object, field string }

// databaseSources maps each database credential to the Secret or ConfigMap that holds it. The keys
// are the names that relays use when they report a problem, such as "uri" or "password".
func databaseSources(spec *v1beta1.OutboxRelaySpec) map[string]credentialFile {
	all := map[string]credentialFile{}
	if spec.Database.Host == "" {
		addSecret(all, problem.DetailURI, &spec.Database.URIFrom, "spec.database.uriFrom")
	}
	addSecret(all, problem.DetailUsername, spec.Database.UsernameFrom, "spec.database.usernameFrom")
	addSecret(all, problem.DetailPassword, spec.Database.PasswordFrom, "spec.database.passwordFrom")
	addCertificates(all, spec.Database.TLS.CAFrom, spec.Database.TLS.ClientCertificateFrom, "spec.database.tls")
	return all
}

// brokerSources maps each Kafka credential to the Secret or ConfigMap that holds it. The keys are
// the names that relays use when they report a problem, such as "password".
func brokerSources(spec *v1beta1.OutboxRelaySpec) map[string]credentialFile {
	all := map[string]credentialFile{}
	if t := spec.Kafka.TLS; t != nil {
		addCertificates(all, t.CAFrom, t.ClientCertificateFrom, "spec.kafka.tls")
	}
	a := spec.Kafka.Authentication
	if a == nil {
		return all
	}
	const field = "spec.kafka.authentication"
	addSecret(all, problem.DetailUsername, a.UsernameFrom, field+".usernameFrom")
	addSecret(all, problem.DetailPassword, a.PasswordFrom, field+".passwordFrom")
	addSecret(all, problem.DetailToken, a.TokenFrom, field+".tokenFrom")
	if a.OAuth != nil {
		addSecret(all, problem.DetailClientSecret, &a.OAuth.ClientSecretFrom, field+".oauth.clientSecretFrom")
		if object := certificateObject(a.OAuth.CAFrom); object != "" {
			all[problem.DetailTokenCA] = credentialFile{object, field + ".oauth.caFrom"}
		}
	}
	return all
}

// registryObjects names the Secrets and ConfigMaps that hold the schema registry credentials listed
// in details, such as "password".
func registryObjects(spec *v1beta1.OutboxRelaySpec, details []string) string {
	const field = "spec.schemaRegistry"
	registry, all := ptr.Deref(spec.SchemaRegistry, v1beta1.SchemaRegistry{}), map[string]credentialFile{}
	if t := registry.TLS; t != nil {
		addCertificates(all, t.CAFrom, t.ClientCertificateFrom, field)
	}
	if a := registry.Authentication; a != nil {
		addSecret(all, problem.DetailUsername, a.UsernameFrom, field)
		addSecret(all, problem.DetailPassword, a.PasswordFrom, field)
		addSecret(all, problem.DetailToken, a.TokenFrom, field)
	}
	for i, h := range registry.Headers {
		addSecret(all, problem.HeaderDetail(i), h.ValueFrom, field)
	}
	return namedObjects(all, details, field)
}

// collectorObjects names the Secrets and ConfigMaps that hold the trace collector's TLS files
// listed in details.
func collectorObjects(spec *v1beta1.OutboxRelaySpec, details []string) string {
	const field = "spec.tracing.collector"
	collector, all := ptr.Deref(spec.Tracing, v1beta1.Tracing{}).Collector, map[string]credentialFile{}
	if collector != nil && collector.TLS != nil {
		addCertificates(all, collector.TLS.CAFrom, collector.TLS.ClientCertificateFrom, field)
	}
	return namedObjects(all, details, field)
}

// namedObjects names the Secrets and ConfigMaps that hold the credentials listed in details, such
// as "password". If it finds none, it refers the user to the given spec field.
func namedObjects(all map[string]credentialFile, details []string, field string) string {
	objects, _ := lookupSources(all, details)
	return cmp.Or(strings.Join(objects, " and "), "an object that "+field+" names")
}

func uriSource(spec *v1beta1.OutboxRelaySpec) string {
	if spec.Database.Host != "" {
		return "spec.database"
	}
	return objectKey("Secret", spec.Database.URIFrom.SecretKeyRef)
}

func uriOrCASource(spec *v1beta1.OutboxRelaySpec) string {
	if ca := certificateObject(spec.Database.TLS.CAFrom); ca != "" {
		return uriSource(spec) + " or " + ca
	}
	return uriSource(spec)
}

func addSecret(all map[string]credentialFile, detail string, from *v1beta1.SecretSource, field string) {
	if from != nil {
		all[detail] = credentialFile{objectKey("Secret", from.SecretKeyRef), field}
	}
}

func addCertificates(
	all map[string]credentialFile, ca *v1beta1.CertificateSource, client *v1beta1.ClientCertificateSource, field string,
) {
	if object := certificateObject(ca); object != "" {
		all[problem.DetailCA] = credentialFile{object, field + ".caFrom"}
	}
	if client != nil {
		ref := client.SecretRef
		key := func(key, unset string) string {
			return objectKey("Secret", v1beta1.KeyReference{Name: ref.Name, Key: cmp.Or(key, unset)})
		}
		all[problem.DetailCertificate] = credentialFile{key(ref.CertificateKey, "tls.crt"), field + ".clientCertificateFrom"}
		all[problem.DetailKey] = credentialFile{key(ref.PrivateKeyKey, "tls.key"), field + ".clientCertificateFrom"}
	}
}

// certificateObject names the Secret or ConfigMap with the CA certificates. The result is empty
// where the spec names no certificates.
func certificateObject(ca *v1beta1.CertificateSource) string {
	switch {
	case ca == nil:
		return ""
	case ca.SecretKeyRef != nil:
		return objectKey("Secret", *ca.SecretKeyRef)
	case ca.ConfigMapKeyRef != nil:
		return objectKey("ConfigMap", *ca.ConfigMapKeyRef)
	}
	return ""
}

// lookupSources returns the Secret or ConfigMap, and the spec field, of each credential listed in
// details. It skips unknown names.
func lookupSources(all map[string]credentialFile, details []string) (objects, fields []string) {
	for _, detail := range details {
		if s, ok := all[detail]; ok {
			objects, fields = append(objects, s.object), append(fields, s.field)
		}
	}
	return objects, fields
}

func objectKey(kind string, ref v1beta1.KeyReference) string {
	return fmt.Sprintf("%s %q with key %q", kind, ref.Name, ref.Key)
}
