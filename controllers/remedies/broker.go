package remedies

import (
	"fmt"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/relay/report"
)

// Broker covers the problems with Kafka.
var Broker = Table{
	report.Unreachable: {conditions.ReasonBrokerUnreachable, Outage, func(spec *v1alpha1.OutboxRelaySpec, _ []string) string {
		return "no connection to " + brokerList(spec) + ": check that the broker runs, spec.kafka.bootstrapServers, its advertised addresses, and network policies"
	}},
	report.TopicMissing: {sameAsCode, Misconfigured, func(spec *v1alpha1.OutboxRelaySpec, _ []string) string {
		return "the broker does not have " + TopicName(spec) + ": create it, or correct spec.topic"
	}},
	report.TopicForbidden: {sameAsCode, Misconfigured, func(spec *v1alpha1.OutboxRelaySpec, _ []string) string {
		return "the broker does not allow writing to " + TopicName(spec) + ": grant Write and Describe on it"
	}},
	report.CredentialsMissing:   {conditions.ReasonBrokerCredentialsMissing, Misconfigured, brokerCredentialsMissing},
	report.CredentialsInvalid:   {conditions.ReasonBrokerCredentialsInvalid, NeedsUser, brokerCredentialsInvalid},
	report.TLSFailed:            {conditions.ReasonBrokerTLSFailed, Misconfigured, brokerTLSFailed},
	report.AuthenticationFailed: {conditions.ReasonBrokerAuthenticationFailed, Misconfigured, brokerRefusesLogin},
	report.BrokerFailed: {sameAsCode, Outage, func(spec *v1alpha1.OutboxRelaySpec, _ []string) string {
		return brokerList(spec) + " rejects requests: see the logs of the relays and of the broker"
	}},
}.withIdentity()

func brokerCredentialsMissing(spec *v1alpha1.OutboxRelaySpec, details []string) string {
	objects, fields := lookupSources(brokerSources(spec), details)
	if len(objects) == 0 {
		return "the broker's credentials are missing: create the objects that spec.kafka names"
	}
	return fmt.Sprintf("%s is missing: create it, or correct %s", strings.Join(objects, " and "), strings.Join(fields, " and "))
}

func brokerCredentialsInvalid(spec *v1alpha1.OutboxRelaySpec, details []string) string {
	objects, _ := lookupSources(brokerSources(spec), details)
	if len(objects) == 0 {
		return "the broker's credentials cannot be read: correct the objects that spec.kafka names"
	}
	if slices.Contains(details, report.DetailToken) {
		return objects[0] + ` holds no bearer token: write the token alone, without "Bearer", quotes or JSON`
	}
	return strings.Join(objects, " and ") + " cannot be read: certificates and keys are PEM and belong together, passwords are text"
}

func brokerRefusesLogin(spec *v1alpha1.OutboxRelaySpec, details []string) string {
	if objects, _ := lookupSources(brokerSources(spec), details); len(objects) > 0 {
		return "the token endpoint refuses the client: correct " + strings.Join(objects, " and ")
	}
	if slices.Contains(details, report.DetailTokenEndpoint) {
		return "the token endpoint does not give out a token: check spec.kafka.authentication.oauth"
	}
	if spec.Kafka.Authentication == nil {
		return "the broker refuses the connection's user: let " + brokerList(spec) + " allow it, or write spec.kafka.authentication"
	}
	if spec.Kafka.Authentication.Identity != nil {
		return brokerList(spec) + " refuses the IAM token: check the region in spec.kafka.authentication.identity, and that the role may kafka-cluster:Connect"
	}
	if token, ok := brokerSources(spec)[report.DetailToken]; ok {
		return brokerList(spec) + " refuses the token in " + token.object + ": check that it is renewed before it expires, and its permissions"
	}
	return brokerList(spec) + " refuses user or password: correct the objects that spec.kafka.authentication names"
}

func brokerTLSFailed(spec *v1alpha1.OutboxRelaySpec, details []string) string {
	if slices.Contains(details, report.DetailNoSubjectAltName) {
		return "the broker's certificate has no subject alternative name: reissue it with one, or set spec.kafka.tls.mode to VerifyCA"
	}
	return "no TLS connection to " + brokerList(spec) + ": its certificate is not accepted, or the server does not offer TLS"
}

// TopicName names the spec's topic in a message.
func TopicName(spec *v1alpha1.OutboxRelaySpec) string {
	if spec.Topic == "" {
		return "the topics that rows name"
	}
	return fmt.Sprintf("topic %q", spec.Topic)
}

func brokerList(spec *v1alpha1.OutboxRelaySpec) string {
	list := spec.Kafka.BootstrapServers
	if len(list) > 3 {
		return strings.Join(list[:3], ", ") + ", ..."
	}
	return strings.Join(list, ", ")
}
