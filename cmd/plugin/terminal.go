package plugin

import (
	"strings"
	"unicode"

	"golang.org/x/term"
)

// printable replaces line breaks and control characters, so that text from the cluster stays on one
// line and cannot control the terminal.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.IsSpace(r):
			return ' '
		case !unicode.IsGraphic(r):
			return unicode.ReplacementChar
		default:
			return r
		}
	}, text)
}

// terminalOf returns the file descriptor of a stream, and whether it is a terminal.
func terminalOf(stream any) (fd int, isTerminal bool) {
	file, ok := stream.(interface{ Fd() uintptr })
	if !ok {
		return 0, false
	}
	fd = int(file.Fd())
	return fd, term.IsTerminal(fd)
}
