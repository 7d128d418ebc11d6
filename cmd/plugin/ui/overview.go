package ui

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
	"github.com/relayfleet/relayfleet/controllers/chartdata"
)

// row is the data of one fleet, for the overview and the detail page.
type row struct {
	fleet.Summary

	UID     types.UID         `json:"uid"`
	History []chartdata.Point `json:"history,omitempty"`
	// Totals says in which of the overview's counters, such as "behind", the fleet is included.
	// There can be several, whereas State names only the worst problem.
	Totals map[string]bool `json:"totals"`
	// ShowsOldestUnsent is the result of HasMuchOlderUnsent, so that the page and the status command
	// follow the same rule.
	ShowsOldestUnsent bool `json:"showsOldestUnsent,omitempty"`
}

func newRow(relay *v1beta1.OutboxRelay, summary fleet.Summary) row {
	conditions := relay.Status.Conditions
	// False conditions are normal for a suspended fleet, so they do not count.
	isFalse := func(names ...string) bool {
		return !relay.Spec.Suspend && slices.ContainsFunc(names, func(t string) bool { return meta.IsStatusConditionFalse(conditions, t) })
	}
	totals := map[string]bool{
		"not-ready": isFalse(v1beta1.ConditionReady, v1beta1.ConditionAvailable) ||
			summary.State == fleet.Stalled || summary.State == fleet.NotReady,
		"behind": isFalse(v1beta1.ConditionBacklogWithinTarget) || summary.State == fleet.Behind,
		"failed": summary.Failed != nil && *summary.Failed > 0,
		"outage": isFalse(v1beta1.ConditionDatabaseReachable, v1beta1.ConditionSchemaValid, v1beta1.ConditionBrokerReachable,
			v1beta1.ConditionSchemaRegistryReachable, v1beta1.ConditionPublishing) || summary.State == fleet.Outage,
	}
	return row{
		Summary: summary, UID: relay.UID, History: chartdata.Decode(relay.Status.ChartData), Totals: totals,
		ShowsOldestUnsent: summary.HasMuchOlderUnsent(),
	}
}

// overview returns the data of the page that lists all fleets. Each fleet is under the key
// NAMESPACE/NAME, and "order" lists these keys, the worst fleet first.
func (s *Server) overview(now time.Time) parts {
	relays, cluster := read[v1beta1.OutboxRelay](s.fleets...)
	all := parts{"cluster": cluster, "states": fleet.States}
	summaries := make([]fleet.Summary, len(relays))
	for i, relay := range relays {
		summaries[i] = fleet.Summarize(relay, now).WithOperators(s.absentOperators()).WithFlags(s.adviceFlags)
		all[relay.Namespace+"/"+relay.Name] = newRow(relay, summaries[i])
	}
	fleet.SortWorstFirst(summaries)
	order := make([]string, len(summaries))
	for i := range summaries {
		order[i] = summaries[i].Namespace + "/" + summaries[i].Name
	}
	all["order"] = order
	return all
}
