//go:build verify

//verify:check manual/local

package integration

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/docs"
)

// TestReadmeLeadsFromACloneToARecord follows the quickstart on a laptop, to which the README sends
// its reader. All steps share one shell. script(1) gives that shell a terminal, because a relay
// logs JSON anywhere else.
func TestReadmeLeadsFromACloneToARecord(t *testing.T) {
	t.Parallel()
	needServers(t)
	steps := []struct{ block, output string }{
		{"laptop/install", "laptop/install-output"},
		{"laptop/servers", "laptop/servers-output"},
		{"laptop/create", "laptop/create-output"},
		{"laptop/write", "laptop/write-output"},
		{"laptop/publish", "laptop/publish-output"},
		{"laptop/read", "laptop/read-output"},
		{"laptop/run", "laptop/run-output"},
		{"laptop/stop", ""},
	}
	const endOfStep = "end-of-step"
	var session strings.Builder
	for _, step := range steps {
		if step.block == "laptop/stop" {
			session.WriteString(guidesOnTheQuickstartsServers(t))
		}
		session.WriteString(guideBlock(t, step.block) + "echo " + endOfStep + "\n")
	}
	programs := t.TempDir()
	run := func(ctx context.Context, code string) (string, error) {
		file := filepath.Join(programs, "steps.sh")
		ownServers := strings.ReplaceAll(code, "--name quickstart", "--name quickstart-"+strconv.Itoa(os.Getpid()))
		require.NoError(t, os.WriteFile(file, []byte(ownServers), 0o600))
		shell := exec.CommandContext(ctx, "script", "--quiet", "--return", "--command", "bash -e "+file, os.DevNull)
		shell.Dir = "../.."
		shell.Env = append(os.Environ(), "GOBIN="+programs, "PATH="+programs+":"+os.Getenv("PATH"), "PSQL_PAGER=cat",
			"RELAYFLEET_LISTEN=", "RELAYFLEET_METRICS_LISTEN=")
		output, err := shell.CombinedOutput()
		return string(output), err
	}
	t.Cleanup(func() {
		if t.Failed() { // The last step may not have run. Its first line needs the relay of the session.
			_, stopServers, _ := strings.Cut(guideBlock(t, "laptop/stop"), "\n")
			t.Log(run(context.WithoutCancel(t.Context()), stopServers))
		}
	})

	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Minute)
	defer cancel()
	output, err := run(ctx, session.String())
	t.Log(output)
	require.NoError(t, err)
	outputs := strings.Split(output, endOfStep)
	for i, step := range steps {
		if step.output != "" {
			require.Regexp(t, docs.Block{Code: guideBlock(t, step.output)}.OutputPattern(), outputs[i], step.output)
		}
	}
}

// guidesOnTheQuickstartsServers returns the commands that other pages give for the servers of the
// quickstart, in an order in which a reader could run them.
func guidesOnTheQuickstartsServers(t *testing.T) string {
	t.Helper()
	commands := func(page string) []string {
		found := regexp.MustCompile("`(go run ./hack/[^`]+--name quickstart[^`]*)`").FindAllStringSubmatch(read(t, "../../docs/guides/"+page), -1)
		require.NotEmpty(t, found, page)
		var lines []string
		for _, match := range found {
			lines = append(lines, match[1]+"\n")
		}
		return lines
	}
	selftest := commands("selftest.md")
	require.Len(t, selftest, 2, "the guide creates its topic, and deletes it")
	grant := "psql -v ON_ERROR_STOP=1 \"$DATABASE_URL\" <<'SQL'\n" + guideBlock(t, "writing/grant") + "SQL\n"
	return strings.Join(slices.Concat(
		commands("writing-events.md"), []string{grant},
		commands("tenants.md"),
		[]string{selftest[0], guideBlock(t, "selftest/run"), selftest[1]},
	), "")
}
