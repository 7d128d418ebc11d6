package controllers

import (
	"cmp"
	"fmt"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
)

// The words by which a report says which of the files is meant.
const (
	slotURI           = "uri"
	slotCA            = "ca"
	slotCertificate   = "certificate"
	slotKey           = "key"
	slotUsername      = "username"
	slotPassword      = "password"
	slotClientSecret  = "clientSecret"
	slotToken         = "token"
	slotTokenCA       = "tokenCA"
	slotTokenEndpoint = "tokenEndpoint"
)

// credentialFile is where a file of credentials comes from: the object and the key in
// it, and the field of the spec that names them.
type credentialFile struct{ object, field string }

// databaseSources are those of the database by the words of a report.
func databaseSources(spec *v1alpha1.OutboxRelaySpec) map[string]credentialFile {
	all := map[string]credentialFile{}
	if spec.Database.Host == "" {
		addSecret(all, slotURI, &spec.Database.URIFrom, "spec.database.uriFrom")
	}
	addSecret(all, slotUsername, spec.Database.UsernameFrom, "spec.database.usernameFrom")
	addSecret(all, slotPassword, spec.Database.PasswordFrom, "spec.database.passwordFrom")
	addCertificates(all, spec.Database.TLS.CAFrom, spec.Database.TLS.ClientCertificateFrom, "spec.database.tls")
	return all
}

// brokerSources are those of the broker.
func brokerSources(spec *v1alpha1.OutboxRelaySpec) map[string]credentialFile {
	all := map[string]credentialFile{}
	if t := spec.Kafka.TLS; t != nil {
		addCertificates(all, t.CAFrom, t.ClientCertificateFrom, "spec.kafka.tls")
	}
	a := spec.Kafka.Authentication
	if a == nil {
		return all
	}
	const field = "spec.kafka.authentication"
	addSecret(all, slotUsername, a.UsernameFrom, field+".usernameFrom")
	addSecret(all, slotPassword, a.PasswordFrom, field+".passwordFrom")
	addSecret(all, slotToken, a.TokenFrom, field+".tokenFrom")
	if a.OAuth != nil {
		addSecret(all, slotClientSecret, &a.OAuth.ClientSecretFrom, field+".oauth.clientSecretFrom")
		if object := certificateObject(a.OAuth.CAFrom); object != "" {
			all[slotTokenCA] = credentialFile{object, field + ".oauth.caFrom"}
		}
	}
	return all
}

func addSecret(all map[string]credentialFile, slot string, from *v1alpha1.SecretSource, field string) {
	if from != nil {
		all[slot] = credentialFile{objectKey("Secret", from.SecretKeyRef), field}
	}
}

func addCertificates(all map[string]credentialFile, ca *v1alpha1.CertificateSource, client *v1alpha1.ClientCertificateSource, field string) {
	if object := certificateObject(ca); object != "" {
		all[slotCA] = credentialFile{object, field + ".caFrom"}
	}
	if client != nil {
		ref := client.SecretRef
		key := func(key, unset string) string {
			return objectKey("Secret", v1alpha1.KeyReference{Name: ref.Name, Key: cmp.Or(key, unset)})
		}
		all[slotCertificate] = credentialFile{key(ref.CertificateKey, "tls.crt"), field + ".clientCertificateFrom"}
		all[slotKey] = credentialFile{key(ref.PrivateKeyKey, "tls.key"), field + ".clientCertificateFrom"}
	}
}

// certificateObject is empty where the spec names no certificates.
func certificateObject(ca *v1alpha1.CertificateSource) string {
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

// meant are the sources that the slots name, in the slots' order.
func meant(all map[string]credentialFile, slots []string) (objects, fields []string) {
	for _, slot := range slots {
		if s, ok := all[slot]; ok {
			objects, fields = append(objects, s.object), append(fields, s.field)
		}
	}
	return objects, fields
}

func objectKey(kind string, ref v1alpha1.KeyReference) string {
	return fmt.Sprintf("%s %q with key %q", kind, ref.Name, ref.Key)
}
