package plugin

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/relayfleet/relayfleet/test/kit/plugintest"
)

// TestMain acts as the plugin when kubectl calls this program by the plugin's name. That saves
// linking another program.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) != "kubectl-relayfleet" {
		plugintest.Main(m)
	}
	if err := New("v0.0.0-test").Execute(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// run runs a command as an administrator. A --kubeconfig among args takes precedence.
func run(t *testing.T, args ...string) (stdout string, err error) {
	t.Helper()
	stdout, _, err = runWith(t, plugintest.Kubeconfig(t, "admin", "system:masters"), args...)
	return stdout, err
}

// runWith runs a command with a kubeconfig file, and without a terminal.
func runWith(t *testing.T, kubeconfig string, args ...string) (stdout, stderr string, err error) {
	t.Helper()
	var out, notes strings.Builder
	root := New("v0.0.0-test")
	root.SetArgs(append([]string{"--kubeconfig=" + kubeconfig}, args...))
	root.SetIn(strings.NewReader(""))
	root.SetOut(&out)
	root.SetErr(&notes)
	err = root.ExecuteContext(t.Context())
	return out.String(), notes.String(), err
}
