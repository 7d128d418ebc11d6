package plugin

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"golang.org/x/text/language"
	"golang.org/x/text/message"
	"k8s.io/apimachinery/pkg/util/duration"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/cmd/escape"
	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
)

const unknownFigure = "-"

// countFigure formats a count with thousands separators. It appends "+" if the count has reached
// limit, which may be nil.
func countFigure(count, limit *int64) string {
	if count == nil {
		return unknownFigure
	}
	text := message.NewPrinter(language.English).Sprint(*count)
	hasReachedCountLimit := limit != nil && *limit > 0 && *count >= *limit
	if hasReachedCountLimit {
		text += "+"
	}
	return text
}

func rateFigure(perSecond *float64) string {
	switch {
	case perSecond == nil:
		return unknownFigure
	case *perSecond > 0 && *perSecond < 0.1:
		return "<0.1"
	case *perSecond > 0 && *perSecond < 10:
		return strconv.FormatFloat(*perSecond, 'f', 1, 64)
	default:
		return countFigure(new(int64(*perSecond+0.5)), nil)
	}
}

func secondsFigure(seconds *int64) string {
	if seconds == nil {
		return unknownFigure
	}
	return duration.HumanDuration(time.Duration(*seconds) * time.Second)
}

func desiredFigure(relays *int32) string {
	if relays == nil {
		return unknownFigure
	}
	return strconv.Itoa(int(*relays))
}

// sparesNote returns a suffix such as " (2 spare)" for the number of ready relays.
func sparesNote(spares int32) string {
	if spares == 0 {
		return ""
	}
	return fmt.Sprintf(" (%d spare)", spares)
}

// timeAgo formats a time as in "5m ago". A future time, caused by clock skew, counts as now.
func timeAgo(then, now time.Time) string {
	return duration.HumanDuration(max(0, now.Sub(then))) + " ago"
}

// colourState colours the first mention of a state in a line that is already laid out.
func colourState(line string, state fleet.State) string {
	colour := "33" // yellow
	switch state {
	case fleet.Stalled, fleet.NotReady, fleet.Outage:
		colour = "31" // red
	case fleet.Publishing:
		colour = "32" // green
	case fleet.Updating, fleet.Suspended:
		colour = "36" // cyan
	default:
	}
	return strings.Replace(line, string(state), "\x1b["+colour+"m"+string(state)+"\x1b[0m", 1)
}

func writeScreenLines(w io.Writer, lines []string) error {
	_, err := io.WriteString(w, strings.Join(lines, "\n")+"\n")
	return err
}

// writeDocument writes JSON or YAML.
func writeDocument(w io.Writer, format string, value any) error {
	data, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return err
	}
	document := escape.JSON(string(data)+"\n", format != "json")
	if format == "json" {
		_, err = io.WriteString(w, document)
		return err
	}
	data, err = yaml.JSONToYAML([]byte(document))
	if err != nil {
		return err
	}
	// The YAML library does not escape Unicode's bidirectional marks. If its output has any, print
	// the escaped JSON instead, which is valid YAML too.
	if !bytes.ContainsFunc(data, escape.IsHidden) {
		document = string(data)
	}
	_, err = io.WriteString(w, document)
	return err
}
