//go:build verify

//verify:check publishing/packages

package stall

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A limit of a fiftieth of a processor stops the process for at most 0.1 s at a time,
// ten times a second. Others may want the processors too, so it need not be that often.
func TestThrottledProcessReportsStall(t *testing.T) {
	t.Parallel()
	// Both versions of cgroups have a period of 100,000 microseconds by default.
	parent, quota := "/sys/fs/cgroup/cpu", "cpu.cfs_quota_us"
	if _, err := os.Stat("/sys/fs/cgroup/cgroup.controllers"); err == nil {
		parent, quota = "/sys/fs/cgroup", "cpu.max"
	}
	group := filepath.Join(parent, "relayfleet-test-"+strconv.Itoa(os.Getpid()))
	require.NoError(t, os.Mkdir(group, 0o755), "this test needs root")
	set := func(file, value string) {
		require.NoError(t, os.WriteFile(filepath.Join(group, file), []byte(value), 0o600))
	}
	t.Cleanup(func() {
		require.Eventually(t, func() bool { return os.Remove(group) == nil }, 10*time.Second, 10*time.Millisecond)
	})
	set(quota, "2000")
	start(t, func(pid int) { set("cgroup.procs", strconv.Itoa(pid)) }).awaitStall(300 * time.Millisecond)
}
