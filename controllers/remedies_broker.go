package controllers

import (
	"fmt"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/relay/report"
)

var brokerAdvice = map[report.Code]advice{
	report.Unreachable: {"BrokerUnreachable", outage, func(spec *v1alpha1.OutboxRelaySpec, _ []string) string {
		return "no connection to " + servers(spec) + ": check that the broker runs, spec.kafka.bootstrapServers, its advertised addresses, and network policies"
	}},
	report.TopicMissing: {"TopicMissing", misconfigured, func(spec *v1alpha1.OutboxRelaySpec, _ []string) string {
		return "the broker does not have " + topic(spec) + ": create it, or correct spec.topic"
	}},
	report.TopicForbidden: {"TopicForbidden", misconfigured, func(spec *v1alpha1.OutboxRelaySpec, _ []string) string {
		return "the broker does not allow writing to " + topic(spec) + ": grant Write and Describe on it"
	}},
	report.CredentialsMissing:   {"BrokerCredentialsMissing", misconfigured, brokerCredentialsMissing},
	report.CredentialsInvalid:   {"BrokerCredentialsInvalid", needsHuman, brokerCredentialsInvalid},
	report.TLSFailed:            {"BrokerTLSFailed", misconfigured, brokerTLSFailed},
	report.AuthenticationFailed: {"BrokerAuthenticationFailed", misconfigured, brokerRefusesLogin},
	report.BrokerFailed: {"BrokerFailed", outage, func(spec *v1alpha1.OutboxRelaySpec, _ []string) string {
		return servers(spec) + " answers and refuses: see the logs of the relays and of the broker"
	}},
}

func brokerCredentialsMissing(spec *v1alpha1.OutboxRelaySpec, slots []string) string {
	objects, fields := meant(brokerSources(spec), slots)
	if len(objects) == 0 {
		return "the broker's credentials are missing: create what spec.kafka names"
	}
	return fmt.Sprintf("%s is missing: create it, or correct %s", strings.Join(objects, " and "), strings.Join(fields, " and "))
}

func brokerCredentialsInvalid(spec *v1alpha1.OutboxRelaySpec, slots []string) string {
	objects, _ := meant(brokerSources(spec), slots)
	if len(objects) == 0 {
		return "the broker's credentials cannot be read: correct what spec.kafka names"
	}
	if slices.Contains(slots, slotToken) {
		return objects[0] + ` holds no bearer token: write the token alone, without "Bearer", quotes or JSON`
	}
	return strings.Join(objects, " and ") + " cannot be read: certificates and keys are PEM and belong together, passwords are text"
}

func brokerRefusesLogin(spec *v1alpha1.OutboxRelaySpec, slots []string) string {
	if objects, _ := meant(brokerSources(spec), slots); len(objects) > 0 {
		return "the token endpoint refuses the client: correct " + strings.Join(objects, " and ")
	}
	if slices.Contains(slots, slotTokenEndpoint) {
		return "the token endpoint does not give out a token: check spec.kafka.authentication.oauth"
	}
	if spec.Kafka.Authentication == nil {
		return "the broker refuses the connection's user: let " + servers(spec) + " allow it, or write spec.kafka.authentication"
	}
	if token, ok := brokerSources(spec)[slotToken]; ok {
		return servers(spec) + " refuses the token in " + token.object + ": check that it is renewed before it expires, and its permissions"
	}
	return servers(spec) + " refuses user or password: correct what spec.kafka.authentication names"
}

func brokerTLSFailed(spec *v1alpha1.OutboxRelaySpec, slots []string) string {
	if slices.Contains(slots, slotNoSubjectAltName) {
		return "the broker's certificate has no subject alternative name: reissue it with one, or set spec.kafka.tls.mode to VerifyCA"
	}
	return "no TLS connection to " + servers(spec) + ": its certificate is not accepted, or it speaks no TLS"
}

// topic is where events go; there is no name for it where each row has its own.
func topic(spec *v1alpha1.OutboxRelaySpec) string {
	if spec.Topic == "" {
		return "the topics that rows name"
	}
	return fmt.Sprintf("topic %q", spec.Topic)
}

func servers(spec *v1alpha1.OutboxRelaySpec) string {
	list := spec.Kafka.BootstrapServers
	if len(list) > 3 {
		return strings.Join(list[:3], ", ") + ", ..."
	}
	return strings.Join(list, ", ")
}
