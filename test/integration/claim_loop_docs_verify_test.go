//go:build verify

//verify:check manual/local

package integration

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/docs"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// TestClaimLoopExperimentFollowsTheQuickstart runs the steps of docs/claim-loop.md in the shell in
// which the quickstart has run. The slow reader lets more than a lease pass before each step.
func TestClaimLoopExperimentFollowsTheQuickstart(t *testing.T) {
	t.Parallel()
	service.Need(t)
	for reader, pauseSeconds := range map[string]int{"fast": 0, "slow": 15} {
		t.Run(reader, func(t *testing.T) {
			t.Parallel()
			runClaimLoopExperiment(t, fmt.Sprintf("claim-loop-%s-%d", reader, os.Getpid()), pauseSeconds)
		})
	}
}

func runClaimLoopExperiment(t *testing.T, servers string, pauseSeconds int) {
	t.Helper()
	const endOfStep = "end-of-step"
	var session strings.Builder
	// A failed step must leave no process behind, and no broker frozen.
	session.WriteString("trap 'kill -KILL $(jobs -p) 2>/dev/null || true; kill -CONT $BROKER 2>/dev/null || true' EXIT\n")
	for _, step := range []string{"install", "servers", "create", "write", "publish", "read", "run"} {
		session.WriteString(guideBlock(t, "laptop/"+step))
	}
	stopRelay, stopServers, _ := strings.Cut(guideBlock(t, "laptop/stop"), "\n")
	session.WriteString(stopRelay + "\n")
	steps := []string{"prepare", "helper", "kill", "reclaim", "freeze", "wake"}
	for _, step := range steps {
		fmt.Fprintf(&session, "echo %s; sleep %d\n%s", endOfStep, pauseSeconds, guideBlock(t, "claim-loop/"+step))
	}

	dir := t.TempDir()
	run := func(ctx context.Context, code string) (string, error) {
		file := filepath.Join(dir, "steps.sh")
		require.NoError(t, os.WriteFile(file, []byte(strings.ReplaceAll(code, "--name quickstart", "--name "+servers)), 0o600))
		// script(1) gives the shell a terminal, because a relay logs JSON anywhere else.
		shell := exec.CommandContext(ctx, "script", "--quiet", "--return", "--command", "bash -e "+file, os.DevNull)
		shell.Dir = "../.."
		// The quickstart's relay would listen on ports that are not the test's own.
		shell.Env = append(os.Environ(), "GOBIN="+dir, "TMPDIR="+dir, "PATH="+dir+":"+os.Getenv("PATH"), "PSQL_PAGER=cat",
			"RELAYFLEET_LISTEN=", "RELAYFLEET_METRICS_LISTEN=")
		output, err := shell.CombinedOutput()
		return string(output), err
	}
	t.Cleanup(func() {
		output, err := run(context.WithoutCancel(t.Context()), stopServers)
		require.NoError(t, err, output)
	})

	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Minute)
	defer cancel()
	output, err := run(ctx, session.String())
	t.Log(output)
	require.NoError(t, err)
	outputs := strings.Split(output, endOfStep)[1:]
	for i, step := range steps {
		if step != "helper" { // It only defines functions.
			require.Regexp(t, docs.Block{Code: guideBlock(t, "claim-loop/"+step+"-output")}.OutputPattern(), outputs[i], step)
		}
	}
}
