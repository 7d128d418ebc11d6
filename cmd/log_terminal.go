package cmd

import (
	"context"
	"io"
	"log/slog"
	"slices"
	"strings"
	"time"
)

// terminalHandler formats log records for a terminal. The first line has the time, level, message
// and one-word values. Longer values, such as errors, follow on lines of their own.
type terminalHandler struct {
	out   io.Writer
	level slog.Level
	attrs []slog.Attr
}

func (h terminalHandler) Enabled(_ context.Context, level slog.Level) bool { return level >= h.level }

func (h terminalHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	h.attrs = slices.Concat(h.attrs, attrs)
	return h
}

// WithGroup ignores the group, whose name would only make lines longer.
func (h terminalHandler) WithGroup(string) slog.Handler { return h }

func (h terminalHandler) Handle(_ context.Context, r slog.Record) error {
	var line, below strings.Builder
	line.WriteString(r.Time.Format(time.TimeOnly) + " " + r.Level.String() + " " + printable(r.Message))
	for _, a := range slices.AppendSeq(slices.Clone(h.attrs), r.Attrs) {
		switch key, value := printable(a.Key), truncateError(nil, a).Value.Resolve().String(); {
		case key == "" || value == "":
		case strings.ContainsAny(value, " \n"):
			below.WriteString("    " + key + ": " + indented(value) + "\n")
		default:
			line.WriteString(" " + key + "=" + printable(value))
		}
	}
	_, err := io.WriteString(h.out, line.String()+"\n"+below.String()) // One write, so that lines of goroutines do not mix.
	return err
}

func indented(text string) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	for i := range lines {
		lines[i] = printable(strings.TrimSpace(lines[i]))
	}
	return strings.Join(lines, "\n      ")
}
