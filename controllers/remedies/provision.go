package remedies

import (
	"fmt"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/relay/report"
)

const seeJobLog = "; the Job's log has the error"

// Provision explains a failed Job of spec.provision. Most causes are those that relays report too.
func Provision(spec *v1alpha1.OutboxRelaySpec, f report.ProvisionFailure) Remedy {
	failed := func(severity Severity, message string) Remedy {
		return Remedy{conditions.ReasonProvisionFailed, severity, fixedMessage(message)}
	}
	_, isOfDatabase := Database[f.Code]
	_, isOfSchema := Schema[f.Code]
	_, isOfBroker := Broker[f.Code]
	switch {
	case f.Step == report.StepSameDatabase:
		return failed(NeedsUser, "spec.provision.table.ownerURIFrom names another database than spec.database: correct one of them")
	case f.Step == report.StepTopic && f.Code == report.TopicForbidden:
		return failed(Misconfigured, "the fleet's login may not create "+TopicName(spec)+": grant Create on it")
	case f.Step == report.StepTopic:
		return failed(Misconfigured, "the broker refuses to create "+TopicName(spec)+": check that spec.provision.topic asks for no more replicas than there are brokers"+seeJobLog)
	case f.Step == report.StepBroker && isOfBroker:
		return Broker.For(f.Code)
	case f.Step == report.StepTable && f.Code == report.StatusUnmapped:
		return Remedy{conditions.ReasonExistingRows, NeedsUser, existingRows}
	case f.Step == report.StepTable && f.Code == report.TableMissing && !slices.Contains(f.Details, report.DetailCrashes):
		return failed(NeedsUser, "table "+TableName(spec)+" cannot be created: that needs a free name, and a preset whose columns spec.mapping does not change"+seeJobLog)
	case f.Step != report.StepDatabase && f.Code == report.PermissionDenied:
		return failed(Misconfigured, fmt.Sprintf("the login may not create, change or grant table %s: name its owner in spec.provision.table.ownerURIFrom%s", TableName(spec), seeJobLog))
	case f.Step != report.StepDatabase && isOfDatabase && f.Code != report.DatabaseFailed:
		return asOwner(Database.For(f.Code))
	case f.Step == report.StepDatabase && isOfDatabase:
		return Database.For(f.Code)
	case isOfSchema:
		return Schema.For(f.Code)
	default:
		return failed(Misconfigured, "what spec.provision names could not be created"+seeJobLog)
	}
}

func existingRows(spec *v1alpha1.OutboxRelaySpec, _ []string) string {
	choice := "set spec.provision.table.existingRows to Publish or Skip, or map the column that marks them"
	if table := spec.Provision.Table; table != nil && table.ExistingRows == "Skip" {
		choice = "Skip is not applied a second time, so set spec.provision.table.existingRows to Publish, or run relayfleet schema apply --existing-rows skip"
	}
	return "table " + TableName(spec) + " holds rows that may have been published, so it was not changed: " + choice
}

// asOwner makes a remedy name the owner's Secret.
func asOwner(r Remedy) Remedy {
	ofRelays := r.Message
	r.Message = func(spec *v1alpha1.OutboxRelaySpec, details []string) string {
		if spec.Provision.Table == nil || spec.Provision.Table.OwnerURIFrom == nil {
			return ofRelays(spec, details)
		}
		owners := *spec
		owners.Database = v1alpha1.Database{
			URIFrom: *spec.Provision.Table.OwnerURIFrom, TLS: v1alpha1.DatabaseTLS{Mode: spec.Database.TLS.Mode, CAFrom: spec.Database.TLS.CAFrom},
		}
		return strings.ReplaceAll(ofRelays(&owners, details), "spec.database.uriFrom", "spec.provision.table.ownerURIFrom")
	}
	return r
}
