package fleet

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/utils/ptr"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/remedies"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/controllers/scaling"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// nextStep tells the user what to do about a problem, with a command where one helps.
func nextStep(relay *v1beta1.OutboxRelay, c conditions.Problem) string {
	switch c.Reason {
	case conditions.ReasonRelaysRunning:
		return ""
	case conditions.ReasonNotReported:
		return "Wait a minute."
	case conditions.ReasonSuspended:
		return "To publish again, run " + command("resume", relay, "") + "."
	case reasonNoStatus, reasonStatusOutdated, conditions.ReasonChangeNotSeen:
		return operatorStep(relay)
	case conditions.ReasonBlockedByRetries:
		return "See why the earlier event was refused with " + command("logs", relay, "") + "."
	case conditions.ReasonEventsFailed:
		return failedStep(relay)
	case conditions.ReasonTopicUnavailable:
		return topicStep(relay)
	case conditions.ReasonBacklogOverTarget, conditions.ReasonTooManyRows:
		return catchUpStep(relay)
	case string(problem.DatabaseFailed): // Statements may time out because an index is missing.
		if hasReason(relay, v1beta1.ConditionSchemaValid, conditions.ReasonIndexesMissing) {
			return indexStep(relay)
		}
	case conditions.ReasonTableNotSampled, problem.Unknown.Reason:
		return "Read the relays' errors with " + command("logs", relay, "") + "."
	}
	action := plainText(conditions.Action(c.Type, c.Reason))
	if remedies.AsksToCopyFirst(c.Message) {
		action = "Copy the suggested fields first. " + action
	}
	if sentence := remedies.MarkerSentence(c.Message); sentence != "" {
		action = sentence + " " + action
	}
	if sentence := commandFor(relay, c.Reason); sentence != "" {
		return action + " " + sentence
	}
	return action
}

func hasReason(relay *v1beta1.OutboxRelay, condition, reason string) bool {
	c := meta.FindStatusCondition(relay.Status.Conditions, condition)
	return c != nil && c.Reason == reason
}

// causesAndSteps returns what the condition FailedEvents says about the causes, or "".
func causesAndSteps(relay *v1beta1.OutboxRelay) (causes, steps string) {
	c := meta.FindStatusCondition(relay.Status.Conditions, v1beta1.ConditionFailedEvents)
	if c == nil {
		return "", ""
	}
	return remedies.CausesAndSteps(c.Message)
}

func failedStep(relay *v1beta1.OutboxRelay) string {
	list, replay := command("failed list", relay, ""), command("replay", relay, " --reason TEXT")
	discard := command("discard", relay, " --id ID --reason TEXT")
	if _, steps := causesAndSteps(relay); steps != "" {
		return fmt.Sprintf("%s, or with %s or %s. To see each error, run %s.", steps, replay, discard, list)
	}
	return fmt.Sprintf("List the FAILED events and their errors with %s. Fix the cause and run %s, or discard an event with %s.",
		list, replay, discard)
}

func indexStep(relay *v1beta1.OutboxRelay) string {
	step := "First build the missing indexes. This prints the fix: " + cmp.Or(schemaCommand(relay), "`relayfleet schema check`") + "."
	if relay.Spec.Provision.Table != nil {
		step += " " + conditions.RebuildIndexAction
	}
	return step
}

func topicStep(relay *v1beta1.OutboxRelay) string {
	step := fmt.Sprintf("Create, allow or repair the topic. "+
		"If the topic's name is a mistake, set spec.topicFrom, or correct the application and mark the waiting events as FAILED with %s. "+
		"You can then list and discard these events.", command("failed mark", relay, " --for-topic TOPIC --reason TEXT"))
	if hasReason(relay, v1beta1.ConditionFailedEvents, conditions.ReasonNotRecorded) {
		step += " This table has no FAILED status, so set mapping.statuses.failed first."
	}
	return step
}

func operatorStep(relay *v1beta1.OutboxRelay) string {
	const check = "If it lasts, check that the operator runs and serves this namespace."
	if relay.Spec.Suspend && !isStopReported(relay) {
		return check + " " + stopByHand(relay.Namespace, relay.Name)
	}
	return check
}

// commandFor returns a sentence with a command that helps to diagnose or fix a problem, or "". The
// command depends on the reason and on the condition that reports it, such as SchemaValid. Ready
// and Stalled are ignored, because they only repeat the reasons of other conditions.
func commandFor(relay *v1beta1.OutboxRelay, reason string) string {
	foundBy := func(condition string) bool { return hasReason(relay, condition, reason) }
	offersSuggestion := func(condition string) bool {
		return foundBy(condition) && remedies.OffersSuggestion(meta.FindStatusCondition(relay.Status.Conditions, condition).Message)
	}
	const printsFields = "This prints the fields for your manifest: "
	in := " -n " + relay.Namespace
	jobLog := resources.ProvisionLogCommand(relay.Namespace, resources.ProvisionName(relay)) + "."
	switch {
	case reason == conditions.ReasonPodsRefused:
		return ""
	case reason == conditions.ReasonPodPending:
		return "Use `kubectl describe pods" + in + " -l job-name=" + resources.ProvisionName(relay) + "`."
	case offersSuggestion(v1beta1.ConditionProvisioned):
		return printsFields + jobLog
	case foundBy(v1beta1.ConditionProvisioned):
		return "The log is in " + jobLog
	case reason == string(problem.TopicMissing) && relay.Spec.EffectiveTopic() != "":
		servers := strings.Join(relay.Spec.Kafka.BootstrapServers, ",")
		args := []string{"--bootstrap-server", servers, "--create", "--topic", relay.Spec.EffectiveTopic()}
		return "This command creates the topic: `kafka-topics.sh" + ShellWords(args) + "`."
	case reason == string(problem.CredentialsMissing), reason == problem.Broker.Row(problem.CredentialsMissing).Reason:
		return "`kubectl describe secrets" + in + "` lists the Secrets and their keys."
	case reason == conditions.ReasonRelaysNotReady, reason == conditions.ReasonRolloutStuck, reason == conditions.ReasonRolloutInProgress:
		return "Use `kubectl describe pods" + in + " -l " + PodSelector(relay).String() + "`."
	case offersSuggestion(v1beta1.ConditionSchemaValid) && schemaCommand(relay) != "":
		return printsFields + schemaCommand(relay) + "."
	case foundBy(v1beta1.ConditionSchemaValid) && schemaCommand(relay) != "":
		return "This prints the fix: " + schemaCommand(relay) + "."
	case foundBy(v1beta1.ConditionSchemaValid), foundBy(v1beta1.ConditionDatabaseReachable), foundBy(v1beta1.ConditionBrokerReachable),
		foundBy(v1beta1.ConditionSchemaRegistryReachable), foundBy(v1beta1.ConditionPublishing), foundBy(v1beta1.ConditionSpansExported):
		return "The relays' errors are in " + command("logs", relay, "") + "."
	default:
		return ""
	}
}

// schemaCommand returns the command in the message of SchemaValid, or "". The operator has chosen a
// pod with the current configuration for it.
func schemaCommand(relay *v1beta1.OutboxRelay) string {
	return resources.FindExecCommand(meta.FindStatusCondition(relay.Status.Conditions, v1beta1.ConditionSchemaValid).Message)
}

func desiredRelays(relay *v1beta1.OutboxRelay) *int32 {
	return ptr.Deref(relay.Status.Scaling, v1beta1.ScalingStatus{}).DesiredReplicas
}

func catchUpStep(relay *v1beta1.OutboxRelay) string {
	if meta.IsStatusConditionFalse(relay.Status.Conditions, v1beta1.ConditionPublishing) {
		return "First fix the problem in the condition " + v1beta1.ConditionPublishing + "."
	}
	decision := ptr.Deref(relay.Status.Scaling, v1beta1.ScalingStatus{})
	limit := decision.LimitedBy
	bottlenecks := "a slow database, a slow broker or a full link to the broker. " +
		"Compare the claim and send times in status.lease, and read " + command("logs", relay, "")
	switch {
	case hasReason(relay, v1beta1.ConditionSchemaValid, conditions.ReasonIndexesMissing):
		return indexStep(relay)
	case relay.Spec.OrdersTable():
		return "More relays would not help, because " + scaling.OneRelayWorks + ". Raise batchSize, or use mode Key."
	case hasReason(relay, v1beta1.ConditionAvailable, conditions.ReasonRelaysMissing):
		return "First make room for the missing relays, because " +
			meta.FindStatusCondition(relay.Status.Conditions, v1beta1.ConditionAvailable).Message + "."
	case relay.Spec.Scaling.Mode == v1beta1.ScalingManual:
		return "A fleet in mode Manual does not grow by itself. Add relays with " + command("scale", relay, " --replicas N") + "."
	case decision.Reason == string(scaling.ScaleUpIneffective):
		return "The last scale-up did not help. Look for " + bottlenecks + "."
	case limit == string(scaling.LimitMax):
		return "More relays may help, unless the database, the broker or the link to it is the limit. Allow them with " +
			command("scale", relay, " --max N") + "."
	case limit != "" && limit != string(scaling.LimitMin):
		return fmt.Sprintf("The limit %s keeps the fleet from growing. %s",
			limit, plainText(conditions.Action(v1beta1.ConditionScalingLimited, limit)))
	default:
		return "Wait if the fleet is growing. Otherwise look for " + bottlenecks + "."
	}
}

func command(verb string, relay *v1beta1.OutboxRelay, flags string) string {
	return fmt.Sprintf("`kubectl relayfleet %s %s -n %s%s`", verb, relay.Name, relay.Namespace, flags)
}

var (
	adviceCommand = regexp.MustCompile("`kubectl (relayfleet|logs|describe|get|exec|scale) [^`]*")
	plainWord     = regexp.MustCompile(`^[\w@%+:,./-]+$`)
)

// WithFlags adds flags such as --context to the kubectl commands that the summary suggests. Without
// them, a copied command could act on another cluster.
func (s Summary) WithFlags(flags []string) Summary {
	s.Message, s.Next, s.Problems = withFlags(s.Message, flags), withFlags(s.Next, flags), slices.Clone(s.Problems)
	for i := range s.Problems {
		s.Problems[i].Message = withFlags(s.Problems[i].Message, flags)
		s.Problems[i].Next = withFlags(s.Problems[i].Next, flags)
	}
	return s
}

func withFlags(advice string, flags []string) string {
	return adviceCommand.ReplaceAllStringFunc(advice, func(command string) string {
		own, inPod, runsInPod := strings.Cut(command, " -- ")
		if runsInPod {
			inPod = " -- " + inPod
		}
		return own + ShellWords(flags) + inPod
	})
}

// ShellWords quotes words for a POSIX shell, and puts a space before each.
func ShellWords(words []string) string {
	var text strings.Builder
	for _, word := range words {
		if !plainWord.MatchString(word) {
			word = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
		text.WriteString(" " + word)
	}
	return text.String()
}

var markdownLink = regexp.MustCompile(`\[([^\]]*)\]\([^)]*\)`)

// plainText replaces the Markdown links in an action with their text. If the action only refers to
// other entries of the reference, it adds the name of that page.
func plainText(action string) string {
	if conditions.IsReference(action) {
		action = strings.TrimSuffix(action, ".") + " in docs/reference/conditions.md."
	}
	return markdownLink.ReplaceAllString(action, "$1")
}
