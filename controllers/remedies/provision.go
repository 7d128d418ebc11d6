package remedies

import (
	"fmt"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

const seeJobLog = "; the Job's log has the error"

// Remedy describes a failure for a condition: its reason, whether the user has to act, and a
// message with the fix.
type Remedy struct {
	Reason   string
	Recovery problem.Recovery
	Message  string
}

// Provision explains why the Job that creates the table and the topic has failed. For problems that
// relays can have too, such as a wrong password, it reuses their messages.
func Provision(spec *v1beta1.OutboxRelaySpec, f report.ProvisionFailure) Remedy {
	failed := func(recovery problem.Recovery, message string) Remedy {
		return Remedy{conditions.ReasonProvisionFailed, recovery, message}
	}
	asForRelays := func(d problem.Dependency) Remedy {
		row := d.Row(f.Code)
		return Remedy{row.Reason, row.Recovery, Message(row, spec, f.Details)}
	}
	hasOwnMessage := slices.Contains(f.Details, problem.DetailCrashes) || slices.Contains(f.Details, problem.DetailMoved)
	isOutboxMissing := f.Code == problem.TableMissing && !hasOwnMessage
	// DatabaseFailed is the catch-all for failed statements, not for failed connections.
	isConnectionProblem := problem.Database.Has(f.Code) && f.Code != problem.DatabaseFailed
	columnsAwaitRetention := f.Code == problem.ColumnsMissing && slices.Contains(f.Details, problem.DetailRetention)
	switch {
	case f.Step == report.StepSameDatabase:
		return failed(problem.NeedsUser,
			"spec.provision.table.ownerURIFrom and spec.database point to different databases: correct one of them")
	case f.Step == report.StepReplicas:
		return failed(problem.NeedsUser, report.SingleReplicaRefusal(TopicName(spec), report.AcceptInSpec))
	case f.Code == problem.DestinationProtected && f.Refusing != nil:
		return Remedy{string(f.Code), problem.NeedsUser, Refusal(spec, f.Refusal)}
	case f.Code == problem.DestinationProtected:
		return Remedy{string(f.Code), problem.NeedsUser, unconfirmedReplacement(spec, f)}
	case f.Step == report.StepTopic && f.Code == problem.TopicForbidden:
		return failed(problem.Misconfigured, "the fleet's Kafka user is not allowed to create "+TopicName(spec)+": grant Create on it")
	case f.Step == report.StepTopic:
		return failed(problem.Misconfigured, "the broker refuses to create "+TopicName(spec)+
			", and the Job's log has its reason: spec.provision.topic must fit the broker's policy, which may limit partitions and "+
			"replicas, and ask for no more replicas than there are brokers")
	case f.Step == report.StepBroker && problem.Broker.Has(f.Code):
		return asForRelays(problem.Broker)
	case f.Step == report.StepTable && (f.Code == problem.StatusUnmapped || columnsAwaitRetention):
		return Remedy{conditions.ReasonExistingRows, problem.NeedsUser, existingRows(spec, f.Details)}
	case f.Step == report.StepTable && isOutboxMissing:
		return failed(problem.NeedsUser, "table "+TableName(spec)+" cannot be created: "+whyNotCreated(f.Details)+seeJobLog)
	case f.Step != report.StepDatabase && f.Code == problem.PermissionDenied:
		return failed(problem.Misconfigured, fmt.Sprintf("the database user is not allowed to create or alter table %s, "+
			"or to grant access to it: give the owner's login in spec.provision.table.ownerURIFrom%s", TableName(spec), seeJobLog))
	case f.Step != report.StepDatabase && isConnectionProblem:
		// A database connection failed after the relays' own login had worked in StepDatabase. It
		// is most likely the connection that changes the schema, which uses ownerURIFrom if that is
		// set.
		return ownerLoginRemedy(problem.Database.Row(f.Code), spec, f.Details)
	case f.Step == report.StepDatabase && problem.Database.Has(f.Code):
		return asForRelays(problem.Database)
	case problem.Schema.Has(f.Code):
		return asForRelays(problem.Schema)
	default:
		return failed(problem.Misconfigured, "the table or topic in spec.provision could not be created"+seeJobLog)
	}
}

// whyNotCreated explains why the Job could not create the table. details lists the columns in which
// the mapping differs from its preset. It is empty if the Job has failed for another cause.
func whyNotCreated(details []string) string {
	if len(details) == 0 || slices.Contains(details, problem.DetailJournal) {
		return "its name must not be taken, and spec.mapping must not change the preset's columns"
	}
	return "the Job can only create a preset's own columns, but spec.mapping changes" + columnList(details)
}

func unconfirmedReplacement(spec *v1beta1.OutboxRelaySpec, f report.ProvisionFailure) string {
	field, missing := "table", "table "+TableName(spec)
	if f.Step == report.StepTopic {
		field, missing = "topic", TopicName(spec)
	}
	return fmt.Sprintf("%[1]s does not exist, and the Job will not create it, because the fleet has already published with %[2]s %[3]q: "+
		"correct spec.%[2]s, or if you mean to replace that %[2]s, set spec.destination.replaces: {%[2]s: %[3]q}",
		missing, field, f.Previous)
}

// ownerLoginRemedy returns the remedy for a database problem of the Job. If the Job logs in with
// ownerURIFrom, the message names that Secret instead of the relays' own.
func ownerLoginRemedy(row problem.Row, spec *v1beta1.OutboxRelaySpec, details []string) Remedy {
	if spec.Provision.Table == nil || spec.Provision.Table.OwnerURIFrom == nil {
		return Remedy{row.Reason, row.Recovery, Message(row, spec, details)}
	}
	owners := *spec
	owners.Database = v1beta1.Database{
		URIFrom: *spec.Provision.Table.OwnerURIFrom,
		TLS:     v1beta1.DatabaseTLS{Mode: spec.Database.TLS.Mode, CAFrom: spec.Database.TLS.CAFrom},
	}
	message := strings.ReplaceAll(Message(row, &owners, details), "spec.database.uriFrom", "spec.provision.table.ownerURIFrom")
	return Remedy{row.Reason, row.Recovery, message}
}
