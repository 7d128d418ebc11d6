package remedies

import (
	"cmp"
	"fmt"
	"strings"

	"k8s.io/utils/ptr"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/report"
)

// Registry covers the problems with the schema registry.
var Registry = Table{
	report.Unreachable: {conditions.ReasonRegistryUnreachable, Outage, func(spec *v1alpha1.OutboxRelaySpec, _ []string) string {
		return RegistryName(spec) + " does not answer: check that it runs, spec.schemaRegistry.url, and network policies; " +
			"events with a cached schema continue, and the others wait"
	}},
	report.NotARegistry: {conditions.ReasonRegistryMisconfigured, Misconfigured, func(spec *v1alpha1.OutboxRelaySpec, _ []string) string {
		return RegistryName(spec) + " does not answer with Confluent's API: check scheme and path of spec.schemaRegistry.url; Apicurio has it under /apis/ccompat/v7 or v6"
	}},
	report.TLSFailed: {conditions.ReasonRegistryMisconfigured, Misconfigured, func(spec *v1alpha1.OutboxRelaySpec, _ []string) string {
		return "no TLS connection to " + RegistryName(spec) + ": a certificate is not accepted, or the port does not offer TLS; check spec.schemaRegistry.tls"
	}},
	report.AuthenticationFailed: {conditions.ReasonRegistryMisconfigured, Misconfigured, func(spec *v1alpha1.OutboxRelaySpec, _ []string) string {
		return RegistryName(spec) + " refuses the login, or the reading of a subject: check spec.schemaRegistry.authentication and the user's permissions"
	}},
	report.CredentialsMissing: {conditions.ReasonRegistryMisconfigured, Misconfigured, func(spec *v1alpha1.OutboxRelaySpec, details []string) string {
		return registryObjects(spec, details) + " is missing: create it, or correct spec.schemaRegistry"
	}},
	report.CredentialsInvalid: {conditions.ReasonRegistryMisconfigured, Misconfigured, func(spec *v1alpha1.OutboxRelaySpec, details []string) string {
		return registryObjects(spec, details) + ` cannot be read: certificates and keys are PEM and belong together, and a token stands alone, without "Bearer"`
	}},
	report.SubjectMissing: {conditions.ReasonSubjectUnusable, Misconfigured, func(spec *v1alpha1.OutboxRelaySpec, _ []string) string {
		return "the schema registry does not have " + requiredSubjects(spec) + ": register it, or correct spec.schemaRegistry"
	}},
	report.SchemaUnusable: {conditions.ReasonSubjectUnusable, Misconfigured, func(spec *v1alpha1.OutboxRelaySpec, _ []string) string {
		return "relays cannot use the schema of " + requiredSubjects(spec) + ": their logs say why; register another version, or pin one in spec.schemaRegistry.versions"
	}},
	report.SubjectUnavailable: {sameAsCode, Outage, fixedMessage(
		"a subject that rows name is missing, forbidden or unusable: those events wait and others continue; the relays' logs and the rows' last error name it")},
}

// RegistryName names the spec's schema registry in a message. Its URL cannot have a password.
func RegistryName(spec *v1alpha1.OutboxRelaySpec) string {
	if spec.SchemaRegistry == nil { // Relays of the previous spec may report it.
		return "the schema registry"
	}
	return "the schema registry at " + string(spec.SchemaRegistry.URL)
}

func registryObjects(spec *v1alpha1.OutboxRelaySpec, details []string) string {
	const field = "spec.schemaRegistry"
	registry, all := ptr.Deref(spec.SchemaRegistry, v1alpha1.SchemaRegistry{}), map[string]credentialFile{}
	if t := registry.TLS; t != nil {
		addCertificates(all, t.CAFrom, t.ClientCertificateFrom, field)
	}
	if a := registry.Authentication; a != nil {
		addSecret(all, report.DetailUsername, a.UsernameFrom, field)
		addSecret(all, report.DetailPassword, a.PasswordFrom, field)
		addSecret(all, report.DetailToken, a.TokenFrom, field)
	}
	objects, _ := lookupSources(all, details)
	return cmp.Or(strings.Join(objects, " and "), "an object that "+field+" names")
}

func requiredSubjects(spec *v1alpha1.OutboxRelaySpec) string {
	subjects := resources.RequiredSubjects(spec)
	if len(subjects) != 1 {
		return "one of the subjects of spec.topic and spec.schemaRegistry.versions, which the relays' logs name"
	}
	if version, isPinned := spec.SchemaRegistry.Versions[subjects[0]]; isPinned {
		return fmt.Sprintf("version %d of subject %.300q", version, subjects[0])
	}
	return fmt.Sprintf("subject %.300q", subjects[0])
}
