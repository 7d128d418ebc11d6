//go:build verify

//verify:check publishing/packages

package integration

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestCompareOfAMillionRowsIsBounded(t *testing.T) {
	p := newPolled(t, "sent_at timestamp DEFAULT clock_timestamp()")
	p.write(1, 1_000_000)
	p.poll("payload", "n > 950000 AND n <> 999000")
	p.requireFails("lacks 1 of the published rows")
	p.poll("payload", "n = 999000")
	p.requirePassesWithinBounds()
}

func TestCompareOfLargePayloadsIsBounded(t *testing.T) {
	p := newPolled(t, "sent_at timestamp DEFAULT clock_timestamp()")
	p.requireFails("nothing was compared")
	p.write(1, 400)
	p.exec("UPDATE outboxevent SET aggregateid = n % 3, payload = payload || jsonb_build_object('text', repeat('some text ', 90000))")
	p.poll("payload", "true")
	p.requirePassesWithinBounds()
}

// requirePassesWithinBounds runs compare with the settings of the last command. It reads the peak
// of memory from /proc, because a child's rusage includes that of its parent. The time depends on
// the machine, so it is only logged.
func (p polled) requirePassesWithinBounds() {
	var output strings.Builder
	command := exec.CommandContext(p.t.Context(), p.Binary, "compare", "--config", filepath.Join(p.Dir, "settings.yaml"))
	command.Stdout, command.Stderr = &output, &output
	began := time.Now()
	require.NoError(p.t, command.Start())
	var kibibytes int
	for isRunning := true; isRunning; time.Sleep(10 * time.Millisecond) {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", command.Process.Pid))
		_, peak, _ := strings.Cut(string(status), "VmHWM:")
		_, err := fmt.Sscan(peak, &kibibytes)
		isRunning = err == nil
	}
	require.NoError(p.t, command.Wait(), &output)
	p.t.Logf("%s, %d MB: %s", time.Since(began), kibibytes*1024/1e6, &output)
	require.Positive(p.t, kibibytes)
	require.Less(p.t, kibibytes*1024, 200_000_000)
}
