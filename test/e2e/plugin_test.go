package e2e

import (
	"bufio"
	"context"
	"encoding/base64"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/hack/demo/scenario"
	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	// canaryKey has the characters that need quoting, because --key is read as CSV.
	canaryKey     = `key-canary,"7"`
	canaryKeyFlag = `--key="key-canary,""7"""`
	canaryPayload = "payload-canary"
)

// pluginUser works on a fleet of the demo through kubectl, which finds the plugin on its PATH.
type pluginUser struct {
	t     *testing.T
	setup scenario.Setup
}

func checkPlugin(t *testing.T, setup scenario.Setup) {
	t.Helper()
	started, u := time.Now(), pluginUser{t, setup}
	require.Contains(t, u.run("status"), "orders")
	require.Contains(t, u.run("status", "orders"), "orders")
	require.Regexp(t, `\d+,\d+,\d+,\d+`, kubectlOutput(t, "get", "outboxrelay/orders", "-n", setup.Name, "-o", "jsonpath={.status.chartData}"))
	require.Regexp(t, `(?m)^\[orders-relay-\S+\] \{.*"relay starting"`, u.run("logs", "orders"))
	u.checkFollowEndsOnInterrupt()
	u.checkFile()
	u.repairFailedEvent()
	u.checkBundle()
	kubectlOutput(t, "delete", "outboxreplays", "--all", "-n", setup.Name)
	t.Logf("the plugin's checks took %s", time.Since(started).Round(time.Second))
}

func (u pluginUser) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, testStack.Kubectl.Program, slices.Concat([]string{"relayfleet"}, args, []string{"-n", u.setup.Name})...)
	cmd.Env, cmd.Stderr = append(testStack.Kubectl.Environ(), "PATH="+testStack.Dir()), u.t.Output()
	return cmd
}

func (u pluginUser) run(args ...string) string {
	u.t.Helper()
	ctx, cancel := context.WithTimeout(u.t.Context(), 3*time.Minute)
	defer cancel()
	output, err := u.command(ctx, args...).Output()
	require.NoError(u.t, err, "%q\n%s", args, output)
	return string(output)
}

func (u pluginUser) checkFollowEndsOnInterrupt() {
	ctx, cancel := context.WithTimeout(u.t.Context(), time.Minute)
	defer cancel()
	cmd := u.command(ctx, "logs", "orders", "--follow", "--tail=1")
	stdout, err := cmd.StdoutPipe()
	require.NoError(u.t, err)
	require.NoError(u.t, cmd.Start())
	line, err := bufio.NewReader(stdout).ReadString('\n')
	require.NoError(u.t, err)
	require.Regexp(u.t, `^\[orders-relay-\S+\] \{`, line)
	require.NoError(u.t, cmd.Process.Signal(os.Interrupt))
	require.NoError(u.t, cmd.Wait())
}

func (u pluginUser) sql(statement string) string {
	u.t.Helper()
	var output strings.Builder
	require.NoError(u.t, scenario.SQL(u.t.Context(), u.setup, &output, statement))
	return output.String()
}

func (u pluginUser) awaitCount(what, condition, count string) {
	u.t.Helper()
	require.NoError(u.t, stack.AwaitEvery(u.t.Context(), 200*time.Millisecond, time.Minute, what, func(context.Context) (bool, string, error) {
		output := u.sql("SELECT count(*) FROM outbox WHERE " + condition) //nolint:contextcheck // It uses the test's context.
		return strings.HasPrefix(output, count+"\n"), output, nil
	}))
}

func (u pluginUser) checkFile() {
	file := filepath.Join(u.t.TempDir(), "orders.yaml")
	require.NoError(u.t, os.WriteFile(file, []byte(kubectlOutput(u.t, "get", "outboxrelays", "-n", u.setup.Name, "-o", "yaml")), 0o600))
	output := u.run("check", file)
	for _, want := range []string{"/orders is valid", "preset " + string(u.setup.Preset), "topic " + u.setup.Topic, "Secret orders-db-app, key uri"} {
		require.Contains(u.t, output, want)
	}
}

func (u pluginUser) repairFailedEvent() {
	isFailed, isUnpublished := "status = 'FAILED'", "status <> 'SENT'"
	if u.setup.Preset == settings.PresetQueue {
		isFailed, isUnpublished = "failed_at IS NOT NULL", "true"
	}
	u.sql(`INSERT INTO outbox (event_id, key, payload, topic) VALUES (gen_random_uuid(), '` + canaryKey + `', '"` + canaryPayload + `"', 'no such topic')`)
	u.awaitCount("the event fails", isFailed, "1")

	var events []struct{ ID, Key, Error string }
	require.NoError(u.t, json.Unmarshal([]byte(u.run("failed", "list", "orders", canaryKeyFlag, "--error", "%invalid name%", "-o", "json")), &events))
	require.Len(u.t, events, 1)
	require.Equal(u.t, canaryKey, events[0].Key)
	require.Contains(u.t, u.run("failed", "list", "orders", "--key=--help"), "No FAILED event")
	require.NotContains(u.t, u.run("failed", "show", "orders", events[0].ID), canaryPayload)
	require.Contains(u.t, u.run("failed", "show", "orders", events[0].ID, "--payload"), canaryPayload)

	require.Equal(u.t, "UPDATE 1\n", u.sql("UPDATE outbox SET topic = NULL WHERE "+isFailed))
	u.run("replay", "orders", canaryKeyFlag, "--reason", "repaired with the plugin", "--execute")
	u.awaitCount("the event is published", isUnpublished, "0")
	require.Regexp(u.t, `^\S+.*\nSELECT 1\n$`, u.sql("SELECT requested_by FROM relayfleet_replay WHERE reason = 'repaired with the plugin'"))
}

func (u pluginUser) checkBundle() {
	file := filepath.Join(u.t.TempDir(), "bundle.tar.gz")
	u.run("bundle", "orders", "--file", file)
	content, err := exec.CommandContext(u.t.Context(), "tar", "-xzvOf", file).CombinedOutput()
	require.NoError(u.t, err, "%s", content)
	for _, want := range []string{"/outboxreplay/orders-", "/configmap/orders-relay-", "/logs/relayfleet-manager-", "relay starting", "/events.yaml"} {
		require.Contains(u.t, string(content), want)
	}

	uri, err := base64.StdEncoding.DecodeString(kubectlOutput(u.t, "get", "secret/orders-db-app", "-n", u.setup.Name, "-o", "jsonpath={.data.uri}"))
	require.NoError(u.t, err)
	database, err := url.Parse(string(uri))
	require.NoError(u.t, err)
	password, _ := database.User.Password()
	require.NotEmpty(u.t, password)
	for _, secret := range []string{password, canaryPayload, "key-canary"} {
		require.NotContains(u.t, string(content), secret)
	}
}

// checkPageOpens runs a line of the shell that ends in `ui`, on a free port and without a browser.
func checkPageOpens(t *testing.T, line string, env []string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-c", "exec env "+strings.TrimSpace(line)+" --listen 127.0.0.1:0 --no-browser")
	cmd.Env, cmd.Stderr = env, t.Output()
	stdout, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	defer func() { cancel(); _ = cmd.Wait() }() // It was killed.

	address, pattern := "", regexp.MustCompile(`http://127\.0\.0\.1:\d+\S*`)
	for lines := bufio.NewScanner(stdout); address == "" && lines.Scan(); {
		address = pattern.FindString(lines.Text())
	}
	require.NotEmpty(t, address, "the command prints its address")
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, http.NoBody)
	require.NoError(t, err)
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	defer response.Body.Close()
	page, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, response.StatusCode, "%s", page)
	require.Contains(t, string(page), "Relayfleet")
}
