package plugin

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"golang.org/x/term"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
)

const (
	minScreenWidth, maxScreenWidth = 40, 100
	// screenHeight fits a terminal of 24 lines, with one left for the prompt.
	screenHeight = 23
	labelWidth   = 14
	// sectionHeight is the number of lines for scaling decisions, and for secondary problems. At
	// the full width, it is enough for the operator's messages.
	sectionHeight = 3
)

// screenWidth returns the width at which to wrap text. It shrinks on a narrow terminal, because
// --watch cuts off lines that are too long.
func screenWidth(out io.Writer) int {
	if fd, isTerminal := terminalOf(out); isTerminal {
		if width, _, err := term.GetSize(fd); err == nil && width > 0 {
			return min(max(width, minScreenWidth), maxScreenWidth)
		}
	}
	return maxScreenWidth
}

// fleetScreen returns the lines of one fleet's detailed view. If they do not fit the screen, it
// drops the oldest scaling decisions first.
func fleetScreen(f fleetStatus, now time.Time, width int, coloured bool) []string {
	sampled := unknownFigure
	if f.SampledAt != nil {
		sampled = timeAgo(f.SampledAt.Time, now)
	}
	figures := slices.Concat(
		[]string{""},
		labelled("Fleet", identityLines(f, width)...),
		labelled("Delivery", clipText(deliveryLine(f), width)),
		labelled("Backlog age", fmt.Sprintf("%s (target %s)", secondsFigure(f.AgeSeconds), secondsFigure(new(int64(f.TargetSeconds))))),
		labelled("Waiting", clipText(waitingLine(f), width)),
		labelled("FAILED", countFigure(f.Failed, f.CountLimit)),
		labelled("Blocked", blockedLines(f, width)...),
		labelled("Events/s", rateFigure(f.EventsPerSecond)),
		labelled("Measured", sampled),
		labelled("Relays", clipText(relaysLine(f), width)),
		labelled("", ignoredReplicasLines(f, width)...),
	)
	advice := slices.Concat(
		labelled("Also", otherProblemLines(f, width)...),
		labelled("Next", wrapText(f.Next, width-labelWidth, math.MaxInt)...),
	)
	messageHeight := (sectionHeight*maxScreenWidth + width - 1) / width
	decision, changes := scalingLines(f.Scaling, now, width, messageHeight)
	linesLeft := screenHeight - len(figures) - len(decision) - len(advice)
	top := wrapText(fmt.Sprintf("%s: %s (%s): %s", f.key(), f.State, f.Reason, f.Message), width, max(messageHeight, linesLeft))
	if coloured {
		top[0] = colourState(top[0], f.State)
	}
	changes = changes[:min(len(changes), max(0, linesLeft-len(top)))]
	return slices.Concat(top, figures, labelled("Scaling", slices.Concat(decision, changes)...), advice)
}

func identityLines(f fleetStatus, width int) []string {
	if f.Table == "" {
		return nil
	}
	text := fmt.Sprintf("table %s at %s, topic %s, version %s", f.Table, f.Database, f.Topic, cmp.Or(f.Version, unknownFigure))
	return wrapText(text, width-labelWidth, 2)
}

func waitingLine(f fleetStatus) string {
	line := countFigure(f.Waiting, f.CountLimit)
	if f.Estimated != nil {
		line += fmt.Sprintf(" (an estimated %s, blocked events included)", countFigure(f.Estimated, nil))
	}
	hasBlockedLine := f.Blocked != nil && *f.Blocked > 0
	if f.HasMuchOlderUnsent() && !hasBlockedLine {
		line += oldestUnsentNote(f)
	}
	return line
}

func oldestUnsentNote(f fleetStatus) string {
	return " (oldest unsent " + secondsFigure(f.OldestUnsentSeconds) + ")"
}

func blockedLines(f fleetStatus, width int) []string {
	if f.Blocked == nil || *f.Blocked == 0 {
		return nil
	}
	line := countFigure(f.Blocked, f.CountLimit) + oldestUnsentNote(f)
	if len(f.BlockedBy) > 0 {
		line += ", behind FAILED " + strings.Join(f.BlockedBy, ", ")
	}
	return []string{clipText(line, width)}
}

func deliveryLine(f fleetStatus) string {
	orders := map[string]string{v1beta1.OrderingKey: "in order by key", v1beta1.OrderingTable: "the whole table in order"}
	line := f.Delivery + ", " + cmp.Or(orders[f.Ordering], "in any order")
	if f.Delivery != v1beta1.DeliveryExactlyOnce {
		return line
	}
	return line + "; events in doubt: " + countFigure(f.EventsInDoubt, nil)
}

func relaysLine(f fleetStatus) string {
	line := fmt.Sprintf("%d ready%s, %s desired; ", f.ReadyRelays, sparesNote(f.SpareRelays), desiredFigure(f.DesiredRelays))
	policy := f.relay.Spec.Scaling.Effective()
	if policy.Mode == v1beta1.ScalingManual {
		return line + "mode Manual"
	}
	line += fmt.Sprintf("mode Auto, %d to %d", policy.MinReplicas, policy.MaxReplicas)
	if f.Scaling != nil && f.Scaling.LimitedBy != "" {
		line += "; limited by " + f.Scaling.LimitedBy
	}
	return line
}

// ignoredReplicasLines explains why kubectl scale, which reports success, has had no effect.
func ignoredReplicasLines(f fleetStatus, width int) []string {
	if f.relay.Spec.Replicas == nil || f.relay.Spec.Scaling.Effective().Mode == v1beta1.ScalingManual {
		return nil
	}
	return wrapText("spec.replicas is ignored in mode Auto: remove it, or set scaling.mode to Manual", width-labelWidth, math.MaxInt)
}

func scalingLines(scaling *v1beta1.ScalingStatus, now time.Time, width, height int) (decision, changes []string) {
	if scaling == nil {
		return nil, nil
	}
	if scaling.Reason != "" {
		decision = wrapText(scaling.Reason+": "+scaling.Message, width-labelWidth, height)
	}
	for _, change := range scaling.Recent[:min(len(scaling.Recent), sectionHeight)] {
		line := fmt.Sprintf("%s: from %d to %d (%s)", timeAgo(change.Time.Time, now), change.From, change.To, change.Reason)
		changes = append(changes, clipText(line, width))
	}
	return decision, changes
}

func otherProblemLines(f fleetStatus, width int) (lines []string) {
	others := slices.DeleteFunc(slices.Clone(f.Problems), func(p fleet.Problem) bool { return p.Reason == f.Reason })
	for i, p := range others {
		if i == sectionHeight-1 && len(others) > sectionHeight {
			return append(lines, fmt.Sprintf("and %d more, which -o yaml shows", len(others)-i))
		}
		lines = append(lines, wrapText(p.Reason+": "+p.Message, width-labelWidth, max(1, sectionHeight/len(others)))...)
	}
	return lines
}

// labelled puts a label before the first line, and indents the others.
func labelled(label string, texts ...string) (lines []string) {
	for _, text := range texts {
		lines = append(lines, fmt.Sprintf("%-*s%s", labelWidth, label, text))
		label = ""
	}
	return lines
}

func clipText(text string, width int) string { return wrapText(text, width-labelWidth, 1)[0] }

// wordOrCommand matches a word, or a whole command in backticks. A command thus stays on one line
// and can be copied.
var wordOrCommand = regexp.MustCompile("(?:`[^`]*`|\\S)+")

// wrapText makes text printable and wraps it into at most height lines. An ellipsis marks omitted
// text. If height is 2 or more, it omits the middle, because a message usually starts with the
// problem and ends with the fix.
func wrapText(text string, width, height int) (lines []string) {
	for _, word := range wordOrCommand.FindAllString(printable(text), -1) {
		if last := len(lines) - 1; last >= 0 && utf8.RuneCountInString(lines[last]+word) < width {
			lines[last] += " " + word
			continue
		}
		if strings.HasPrefix(word, "`kubectl ") { // Never split a command: its first part could run without --context.
			lines = append(lines, word)
			continue
		}
		for part := range slices.Chunk([]rune(word), width) {
			lines = append(lines, string(part))
		}
	}
	if len(lines) <= height {
		return lines
	}
	// The rest is longer than one line. It is cut at a space, unless a single word fills the line.
	rest := []rune(strings.Join(lines[height-1:], " "))
	if height == 1 {
		end := width - 1
		for i, r := range rest[:width] {
			if r == ' ' {
				end = i
			}
		}
		return []string{string(rest[:end]) + "…"}
	}
	tail := rest[len(rest)-width:]
	start := max(0, slices.Index(tail, ' ')) + 1
	return append(lines[:height-1], "…"+string(tail[start:]))
}
