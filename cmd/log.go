package cmd

import (
	"log/slog"
	"os"
	"path"
	"strings"

	"golang.org/x/term"
)

// newLog returns a logger that writes readable text to a terminal, and JSON anywhere else.
func newLog(verbose bool) *slog.Logger {
	level := slog.LevelInfo
	if verbose {
		level = slog.LevelDebug
	}
	if term.IsTerminal(int(os.Stderr.Fd())) {
		return slog.New(terminalHandler{out: os.Stderr, level: level})
	}
	return slog.New(slog.NewJSONHandler(os.Stderr, &slog.HandlerOptions{Level: level, ReplaceAttr: truncateError}))
}

// resourceAttr names a resource in the log. A standalone relay may have no name; handlers omit the
// empty attribute.
func resourceAttr(key, namespace, name string) slog.Attr {
	if name == "" {
		return slog.Attr{}
	}
	return slog.String(key, path.Join(namespace, name))
}

// maxLogged is the length in bytes at which a logged error is cut off. An error may quote a
// server's response of any length.
const maxLogged = 4000

func truncateError(_ []string, a slog.Attr) slog.Attr {
	if err, isError := a.Value.Any().(error); isError && len(err.Error()) > maxLogged {
		a.Value = slog.StringValue(strings.ToValidUTF8(err.Error()[:maxLogged], "") + "...")
	}
	return a
}
