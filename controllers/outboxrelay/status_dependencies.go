package outboxrelay

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/remedies"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// fleetHealth combines the relays' reports about one dependency.
type fleetHealth struct {
	// code is OK, the most frequent problem, or Unchecked if no relay has reported.
	code    problem.Code
	details []string
	// affected counts the relays with a problem, answered those that have checked.
	affected, answered int
	// lasted is the longest time for which a relay has had the problem.
	lasted time.Duration
	// explanation replaces the problem's standard message, if it is set.
	explanation string
	// advice follows the message, and has a command that prints the fix.
	advice string
	// isOutdated is set if only relays with a previous configuration report the code.
	isOutdated bool
}

// cause describes the problem with the names in the spec, if they are those that the relays use.
func (h fleetHealth) cause(spec *v1beta1.OutboxRelaySpec, row problem.Row) string {
	switch {
	case h.isOutdated:
		return outdatedProblemMessage
	case h.explanation != "":
		return h.explanation
	default:
		return remedies.Message(row, spec, h.details) + h.advice
	}
}

// message describes the problem for a condition. It omits the number of affected relays: a large
// fleet is sampled, so it changes with each poll.
func (h fleetHealth) message(spec *v1beta1.OutboxRelaySpec, row problem.Row) string {
	text := h.cause(spec, row)
	if h.affected < h.answered && !h.isOutdated {
		text = "some of the relays: " + text
	}
	return text
}

func databaseHealth(o backlog.Observation) fleetHealth {
	return combineHealth(o, func(r report.Report) report.Health { return r.Database })
}

func schemaHealth(o backlog.Observation) fleetHealth {
	return combineHealth(o, func(r report.Report) report.Health { return r.Schema })
}

// schemaHealthWithAdvice adds the command that examines the table from a current relay. The plugin
// repeats it as the next step.
func (s *relayScope) schemaHealthWithAdvice() fleetHealth {
	h := schemaHealth(s.observation)
	switch pod := s.observation.CurrentPod; {
	case pod == "":
	case h.code.NeedsSuggestion(h.details):
		h.advice = remedies.SuggestionNote(resources.ExecCommand(s.relay.Namespace, pod, "schema suggest --spec"))
	default:
		h.advice = "; this prints the fix: " + resources.ExecCommand(s.relay.Namespace, pod, "schema check")
	}
	return h
}

func brokerHealth(o backlog.Observation) fleetHealth {
	h := combineHealth(o, func(r report.Report) report.Health { return r.Broker })
	if slices.Contains(h.details, problem.DetailTwoClusters) {
		h.explanation = twoClustersMessage(o)
	}
	return h
}

func registryHealth(o backlog.Observation) fleetHealth {
	return combineHealth(o, func(r report.Report) report.Health {
		return ptr.Deref(r.SchemaRegistry, report.Health{Code: problem.Unchecked})
	})
}

// combineHealth combines the reports about one dependency. A problem of current relays comes first.
// Previous relays count while they publish, and otherwise until a current relay has checked, so
// that a rollout which cannot start hides no outage.
func combineHealth(o backlog.Observation, pick func(report.Report) report.Health) fleetHealth {
	current := mostFrequentProblem(o.Current(), pick)
	if current.answered > 0 {
		o = o.CurrentOrPublishing()
	}
	all := mostFrequentProblem(o, pick)
	if current.affected > 0 {
		all.code, all.details, all.lasted = current.code, current.details, current.lasted
	}
	all.isOutdated = all.code != current.code
	return all
}

// mostFrequentProblem picks the problem that most relays report. A healthy relay does not hide the
// problem of another one.
func mostFrequentProblem(o backlog.Observation, pick func(report.Report) report.Health) fleetHealth {
	found := fleetHealth{code: problem.Unchecked}
	byCode := map[problem.Code]*fleetHealth{}
	for _, answer := range o.Responses {
		health := pick(answer.Report)
		if health.Code == problem.Unchecked {
			continue
		}
		found.answered++
		if health.Code == problem.OK {
			continue
		}
		found.affected++
		if byCode[health.Code] == nil {
			byCode[health.Code] = &fleetHealth{details: health.Details}
		}
		byCode[health.Code].affected++
		byCode[health.Code].lasted = max(byCode[health.Code].lasted, time.Duration(health.ForSeconds)*time.Second)
	}
	if found.answered > 0 {
		found.code = problem.OK
	}
	most := 0
	for _, code := range problem.HealthCodes() {
		if t := byCode[code]; t != nil && t.affected > most {
			found.code, found.details, found.lasted, most = code, t.details, t.lasted, t.affected
		}
	}
	return found
}

func (s *relayScope) setDatabaseReachable(status *v1beta1.OutboxRelayStatus) {
	reason, message := conditions.ReasonReachable, "the relays can use the database"
	// Relays that report nothing do not count, because they may not have needed a new connection.
	refused := combineHealth(s.observation, func(r report.Report) report.Health {
		return ptr.Deref(r.NewConnections, report.Health{Code: problem.Unchecked})
	})
	if refused.affected > 0 {
		reason, message = conditions.ReasonNewConnectionsFail, newConnectionsMessage(&s.relay.Spec, refused)
	}
	s.setHealth(status, v1beta1.ConditionDatabaseReachable, databaseHealth(s.observation), problem.Database, reason, message)
}

// newConnectionsMessage describes a database that accepts no new connections. If the server is
// simply unreachable, it suggests PostgreSQL's smart shutdown as the cause, which keeps existing
// sessions open.
func newConnectionsMessage(spec *v1beta1.OutboxRelaySpec, refused fleetHealth) string {
	text := "the relays work on their open sessions, but have failed to open another"
	if refused.code == problem.Unreachable {
		text += "; the server may be in a smart shutdown, which waits for these sessions and delays a failover"
	}
	return text + "; last seen: " + refused.cause(spec, problem.Database.Row(refused.code))
}

func (s *relayScope) setSchemaValid(status *v1beta1.OutboxRelayStatus) {
	reason, message := conditions.ReasonValid, "table "+remedies.TableName(&s.relay.Spec)+" can serve as an outbox"
	findings := s.observation.Findings()
	switch lack := s.missingIndexes(); {
	case slices.Contains(findings, problem.MarkChanged):
		reason, message = conditions.ReasonMarkUnconfirmed, message+remedies.WarningsNote(findings)
	case lack != "":
		reason, message = conditions.ReasonIndexesMissing, message+", but "+lack+remedies.WarningsNote(findings)
	case slices.ContainsFunc(findings, problem.Code.IsAboutUnclaimableRows):
		reason, message = conditions.ReasonRowsUnclaimable, remedies.UnclaimableRows(findings)
	default:
		message += remedies.WarningsNote(findings)
	}
	if pod := s.observation.CurrentPod; reason != conditions.ReasonValid && pod != "" {
		message += ": " + resources.ExecCommand(s.relay.Namespace, pod, remedies.CheckCommand(findings))
	}
	s.setHealth(status, v1beta1.ConditionSchemaValid, s.schemaHealthWithAdvice(), problem.Schema, reason, message)
}

// missingIndexes says which needed indexes the relays lack, or returns "".
func (s *relayScope) missingIndexes() string {
	if !slices.ContainsFunc(s.observation.Findings(), problem.Code.IsAboutNeededIndex) {
		return ""
	}
	var names []string
	for _, answer := range s.observation.CurrentOrPublishing().Responses {
		names = append(names, answer.Report.MissingIndexes...)
	}
	slices.Sort(names)
	return "the relays lack indexes that they need (" + cmp.Or(strings.Join(slices.Compact(names), ", "), "see their log") + ")"
}

// blameMissingIndexes names the missing indexes in each condition that says that statements fail,
// because a timeout looks like any other refusal. It runs late, because several conditions can have
// that reason, and they build their messages from different reports.
func (s *relayScope) blameMissingIndexes(status *v1beta1.OutboxRelayStatus) {
	lack := s.missingIndexes()
	for i, c := range status.Conditions {
		if c.Reason == string(problem.DatabaseFailed) && c.Type != v1beta1.ConditionProvisioned && lack != "" {
			status.Conditions[i].Message += "; statements may time out because " + lack + ": relayfleet schema check prints the fix"
		}
	}
}

func (s *relayScope) setBrokerReachable(status *v1beta1.OutboxRelayStatus) {
	health, flows := brokerHealth(s.observation), s.trackFlow(status)
	topic := s.relay.Spec.EffectiveTopic()
	wrong, unavailable := s.observation.WrongTopics(topic), s.observation.UnavailableTopics(topic)
	if flows && s.isOrderedTableUnblocked() {
		wrong = nil // A relay lists a wrong topic for up to retry.maxBackoffSeconds after its last row.
	}
	set := func(value metav1.ConditionStatus, message string) {
		if s.relay.Spec.OrdersTable() { // No other topic or partition continues.
			message = remedies.TableBlockedByTopics(slices.Concat(unavailable, wrong))
		}
		s.set(status, v1beta1.ConditionBrokerReachable, value, conditions.ReasonTopicUnavailable, message)
	}
	switch {
	case health.code != problem.OK || len(wrong)+len(unavailable) == 0:
		s.setHealth(status, v1beta1.ConditionBrokerReachable, health, problem.Broker,
			conditions.ReasonReachable, "the relays can publish to "+remedies.TopicName(&s.relay.Spec))
	case len(unavailable) > 0:
		set(metav1.ConditionFalse, remedies.RefusingTopics(&s.relay.Spec, unavailable))
	case flows:
		set(metav1.ConditionTrue, remedies.WrongTopics(&s.relay.Spec, wrong, flows))
	default:
		set(metav1.ConditionFalse, remedies.WrongTopics(&s.relay.Spec, wrong, flows))
	}
}

// trackFlow reports whether events flow: the fleet has published in the last minute, or no row has
// been inserted since it did. Without the second case, one row with a misspelled topic would look
// like an outage whenever the application is idle. After an operator restart, the answer is
// recovered from BrokerReachable, whose TopicUnavailable warning is set only while events flow.
func (s *relayScope) trackFlow(status *v1beta1.OutboxRelayStatus) (flows bool) {
	sample, _ := s.observation.Newest()
	inserted, isPublishing := sample.Backlog.Inserted, s.observation.Rates().Published > 0
	broker := meta.FindStatusCondition(status.Conditions, v1beta1.ConditionBrokerReachable)
	hasFlowed := conditions.IsWarning(broker) && broker.Reason == conditions.ReasonTopicUnavailable
	if inserted == nil {
		return isPublishing || hasFlowed
	}
	flowedBeforeRestart := hasFlowed && s.state.insertedAtLastPublish == nil
	if isPublishing || flowedBeforeRestart {
		s.state.insertedAtLastPublish = inserted
	}
	return ptr.Equal(inserted, s.state.insertedAtLastPublish)
}

func (s *relayScope) setSchemaRegistryReachable(status *v1beta1.OutboxRelayStatus) {
	if s.relay.Spec.SchemaRegistry == nil {
		meta.RemoveStatusCondition(&status.Conditions, v1beta1.ConditionSchemaRegistryReachable)
		return
	}
	reason, message := conditions.ReasonReachable, "the relays can read "+remedies.RegistryName(&s.relay.Spec)
	if resources.LacksPin(&s.relay.Spec) {
		reason, message = conditions.ReasonVersionNotPinned, "binary Avro will wait as soon as its subject has a second version: "+
			"pin the version that the application writes in spec.schemaRegistry.versions"
	}
	s.setHealth(status, v1beta1.ConditionSchemaRegistryReachable, registryHealth(s.observation), problem.Registry, reason, message)
}

func (s *relayScope) setHealth(
	status *v1beta1.OutboxRelayStatus, condition string, h fleetHealth, d problem.Dependency, reason, message string,
) {
	switch h.code {
	case problem.OK:
		if h.isOutdated && !conditions.IsWarning(&metav1.Condition{Status: metav1.ConditionTrue, Reason: reason}) {
			message = outdatedSuccessMessage
		}
		s.set(status, condition, metav1.ConditionTrue, reason, message)
	case problem.Unchecked:
		s.set(status, condition, metav1.ConditionUnknown, conditions.ReasonNotReported, "no relay has checked this yet")
	default:
		row := d.Row(h.code)
		s.set(status, condition, metav1.ConditionFalse, row.Reason, h.message(&s.relay.Spec, row))
	}
}

type dependencyProblem struct {
	health fleetHealth
	row    problem.Row
}

// dependencyProblems returns the problems that relays report, in the order in which they must be
// fixed. Those of previous relays come last.
func (s *relayScope) dependencyProblems() []dependencyProblem {
	var current, outdated []dependencyProblem
	for _, dependency := range []struct {
		health fleetHealth
		name   problem.Dependency
	}{
		{databaseHealth(s.observation), problem.Database},
		{s.schemaHealthWithAdvice(), problem.Schema},
		{s.ownershipHealth(), problem.Ownership},
		{brokerHealth(s.observation), problem.Broker},
		{registryHealth(s.observation), problem.Registry},
	} {
		if dependency.health.affected == 0 {
			continue
		}
		p := dependencyProblem{dependency.health, dependency.name.Row(dependency.health.code)}
		if p.health.isOutdated {
			outdated = append(outdated, p)
		} else {
			current = append(current, p)
		}
	}
	return append(current, outdated...)
}

// setNotificationsHeard reports whether relays receive PostgreSQL notifications. The condition
// concerns latency only: without notifications, relays poll the table.
func (s *relayScope) setNotificationsHeard(status *v1beta1.OutboxRelayStatus) {
	if s.relay.Spec.WakeUp.Mode != v1beta1.WakeUpNotify {
		meta.RemoveStatusCondition(&status.Conditions, v1beta1.ConditionNotificationsHeard)
		return
	}
	h := firstProblem(s.observation, problem.Notifications, func(r report.Report) report.Health {
		return report.Health{Code: r.Notifications}
	})
	channel := remedies.ChannelName(&s.relay.Spec)
	if h.code == problem.Unchecked {
		s.set(status, v1beta1.ConditionNotificationsHeard, metav1.ConditionUnknown, conditions.ReasonNotReported,
			"no relay has reported yet whether it receives notifications on "+channel)
		return
	}
	s.setHealth(status, v1beta1.ConditionNotificationsHeard, h, problem.Notifications,
		conditions.ReasonHeard, "relays receive notifications on "+channel)
}

// setSpansExported reports whether the collector accepts spans. A failure affects only traces, and
// delays no event.
func (s *relayScope) setSpansExported(status *v1beta1.OutboxRelayStatus) {
	if valueOf(s.relay.Spec.Tracing).Collector == nil {
		meta.RemoveStatusCondition(&status.Conditions, v1beta1.ConditionSpansExported)
		return
	}
	h := firstProblem(s.observation, problem.Collector, func(r report.Report) report.Health {
		return report.Health{Code: r.Collector, Details: r.CollectorDetails}
	})
	if h.code == problem.Unchecked {
		s.set(status, v1beta1.ConditionSpansExported, metav1.ConditionUnknown, conditions.ReasonNotReported,
			"no relay has exported a span yet")
		return
	}
	s.setHealth(status, v1beta1.ConditionSpansExported, h, problem.Collector, conditions.ReasonExported, "the collector accepts spans")
}

// firstProblem returns the first of a dependency's problems that a relay reports, or else OK or
// Unchecked. At each of these steps, a current relay comes before a previous one.
func firstProblem(o backlog.Observation, d problem.Dependency, pick func(report.Report) report.Health) fleetHealth {
	for _, rows := range [][]problem.Row{d.Rows(), {{Code: problem.OK}}} {
		for _, responses := range [][]backlog.Response{o.Current().Responses, o.CurrentOrPublishing().Responses} {
			for _, row := range rows {
				if i := slices.IndexFunc(responses, func(a backlog.Response) bool { return pick(a.Report).Code == row.Code }); i >= 0 {
					return fleetHealth{code: row.Code, details: pick(responses[i].Report).Details, isOutdated: responses[i].IsOutdated}
				}
			}
		}
	}
	return fleetHealth{code: problem.Unchecked}
}
