package remedies

import (
	"slices"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/relay/report"
)

// identityMessages are for relays that get no cloud credentials, and so never reach the server.
var identityMessages = map[report.Code]string{
	report.CredentialsMissing: "the relays' pods have no AWS identity: set spec.serviceAccount.aws.roleARN for IRSA, or create a Pod Identity association " +
		"for the service account NAME-relay; pods get their identity when they are created, so delete older ones",
	report.CredentialsInvalid: "a login with spec.database.identity needs a URI with one host: use the cluster's writer endpoint",
	report.AuthenticationFailed: "AWS gives the relays no credentials: check that the role exists, and that its trust policy names the service account NAME-relay; " +
		"the relays' logs have AWS's error code",
	report.Unreachable: "the relays get no AWS credentials, because STS or the Pod Identity agent does not answer: check network policies and the VPC's endpoints",
}

// withIdentity makes the table's messages name the cloud identity where a report does.
func (t Table) withIdentity() Table {
	for code, message := range identityMessages {
		remedy := t[code]
		ofServer := remedy.Message
		remedy.Message = func(spec *v1alpha1.OutboxRelaySpec, details []string) string {
			if slices.Contains(details, report.DetailIdentity) {
				return message
			}
			return ofServer(spec, details)
		}
		t[code] = remedy
	}
	return t
}
