package plugin

import (
	"fmt"
	"io"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/test/kit/plugintest"
)

// startOnTerminal runs a command on a new pseudo-terminal of five lines.
func startOnTerminal(t *testing.T, args ...string) (c *liveCommand, keyboard io.Writer) {
	t.Helper()
	outer, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	require.NoError(t, err)
	fd := int(outer.Fd())
	require.NoError(t, unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0))
	require.NoError(t, unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: 5, Col: 100}))
	number, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
	require.NoError(t, err)
	inner, err := os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
	require.NoError(t, err)
	t.Cleanup(func() {
		_, _ = outer.WriteString("\n") // Ends a pending read.
		inner.Close()
		outer.Close()
	})
	c = startLive(t, inner, args...)
	go func() { _, _ = io.Copy(c, outer) }()
	return c, outer
}

func TestTerminalGetsColoursAndRedraws(t *testing.T) {
	t.Setenv("TERM", "xterm")
	t.Setenv("NO_COLOR", "1")
	namespace := plugintest.Namespace(t)
	first := plugintest.Fleet(t, namespace, "a", nil)
	c, _ := startOnTerminal(t, "status", "a", "-n", namespace)
	require.NoError(t, c.wait())
	c.expect("a: Publishing")
	assert.NotContains(t, c.text(), "\x1b")

	t.Setenv("NO_COLOR", "")
	for _, name := range []string{"b", "c", "d"} {
		plugintest.Fleet(t, namespace, name, nil)
	}
	c, _ = startOnTerminal(t, "status", "--watch", "-n", namespace)
	c.expect(`(?s)^\x1b\[H.*\x1b\[32mPublishing\x1b\[0m.*and 2 more lines`)
	require.NoError(t, plugintest.Admin.Delete(t.Context(), first))
	c.expect(`(?s)\x1b\[H.*\x1b\[H.*NAMESPACE.*/a was deleted`)
}

func TestDryRunDoesNotAskOnATerminal(t *testing.T) {
	o := newPlayedOperator(t)
	c, keyboard := startOnTerminal(t, o.args("--dry-run")...)
	fmt.Fprintln(keyboard, "y")
	o.count(3)
	c.expect(`No event was replayed \(dry run\)`)
	require.NoError(t, c.wait())
	assert.NotContains(t, c.text(), "[y/N]")
	assert.Empty(t, o.replays())
}

func TestWideWatchRedrawsATerminal(t *testing.T) {
	t.Setenv("TERM", "xterm")
	relay := plugintest.Fleet(t, plugintest.Namespace(t), "orders", nil)
	c, _ := startOnTerminal(t, "status", "-w", "-o", "wide", "-n", relay.Namespace)
	c.expect(`(?s)^\x1b\[H.*OLDEST.*public.outbox`)
}

func TestReplayAsksOnATerminal(t *testing.T) {
	o := newPlayedOperator(t)
	ask := func() (*liveCommand, io.Writer) {
		c, keyboard := startOnTerminal(t, o.args()...)
		o.count(3)
		c.expect(`Replay these events\? \[y/N\]`)
		return c, keyboard
	}
	c, keyboard := ask()
	fmt.Fprintln(keyboard)
	require.NoError(t, c.wait())
	require.Empty(t, o.replays())

	c, _ = ask()
	c.interrupt()
	require.NoError(t, c.wait())
	c.expect("No event was replayed")
	require.Empty(t, o.replays())

	c, keyboard = ask()
	fmt.Fprintln(keyboard, "y")
	o.report(true, "Replayed", v1beta1.OutboxReplayStatus{Replayed: new(int64(3))})
	require.NoError(t, c.wait())
	c.expect("Queued for publication again: 3")
}
