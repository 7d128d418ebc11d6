//go:build verify

package e2e

import (
	"context"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/test/docs"
)

// docsShell runs code blocks of the docs in a folder with a copy of config.
type docsShell struct {
	t      *testing.T
	dir    string
	env    []string
	path   string
	blocks map[string]docs.Block
	// replacements are pairs of a name or placeholder in the docs and its value in the test.
	replacements []string
	// inRows: the table has preset Relayfleet instead of the quickstart's Queue.
	inRows bool
}

func newDocsShell(t *testing.T) *docsShell {
	t.Helper()
	require.NotNil(t, testStack.Broker(), "needs Java, and a cluster that the tests have started")
	blocks, err := docs.NamedBlocks("../..")
	require.NoError(t, err)
	s := &docsShell{t: t, dir: filepath.Join(t.TempDir(), "relayfleet"), blocks: blocks}
	require.NoError(t, os.CopyFS(filepath.Join(s.dir, "config"), os.DirFS("../../config")))
	s.path = strings.Join([]string{filepath.Dir(testStack.Binary), filepath.Dir(testStack.Kubectl.Program), os.Getenv("PATH")}, ":")
	s.env = append(testStack.Kubectl.Environ(), "PATH="+s.path)
	return s
}

// useDatabase creates an empty database and the variables and files through which the docs reach
// it.
func (s *docsShell) useDatabase(name string) (podURL *url.URL) {
	s.t.Helper()
	const password = "it's a s3cret"
	_, err := exec.LookPath("psql")
	require.NoError(s.t, err, "on Debian, install postgresql-client")
	database, err := testStack.FreshDatabase(s.t.Context(), name)
	require.NoError(s.t, err)
	owner, address := testStack.Database().URL(name, "postgres"), testStack.Database().Address()
	relay := url.URL{Scheme: "postgresql", User: url.UserPassword("relay", password), Host: address, Path: name}
	s.env = append(s.env, "OWNER_URI="+owner, "RELAY_PASSWORD="+password)
	s.write("owner-uri", owner)
	s.write("uri", relay.String())
	s.write("ca.crt", database.CA)
	podURL, err = url.Parse(database.PodURL)
	require.NoError(s.t, err)
	return podURL
}

func (s *docsShell) replace(pairs ...string) { s.replacements = append(s.replacements, pairs...) }

func (s *docsShell) code(name string) string {
	s.t.Helper()
	require.NotEmpty(s.t, s.blocks[name].Code, "no page has block %s", name)
	code := strings.NewReplacer(s.replacements...).Replace(s.blocks[name].Code)
	for _, address := range []string{releaseSetting(s.t, "REPOSITORY"), releaseSetting(s.t, "REGISTRY"), "oci://"} {
		require.NotContains(s.t, code, address, "block %s would leave this machine", name)
	}
	return code
}

// run runs sh and sql blocks and returns the output of the last.
func (s *docsShell) run(names ...string) (output string) {
	s.t.Helper()
	for _, name := range names {
		if s.blocks[name].Language == "sql" {
			output = s.sql(s.code(name))
		} else {
			output = s.bash(s.code(name), "")
		}
	}
	return output
}

func (s *docsShell) command(script string) *exec.Cmd {
	cmd := exec.Command("bash", "-euo", "pipefail", "-c", script)
	cmd.Dir, cmd.Env = s.dir, s.env
	return cmd
}

func (s *docsShell) bash(script, stdin string) string {
	s.t.Helper()
	cmd := s.command(script)
	cmd.Stdin = strings.NewReader(stdin)
	output, err := cmd.CombinedOutput()
	require.NoError(s.t, err, "%s\n%s\n%s", script, stdin, output)
	return strings.TrimSpace(string(output))
}

func (s *docsShell) sql(statements string) string {
	s.t.Helper()
	return s.bash(`psql -XAt -v ON_ERROR_STOP=1 "$OWNER_URI"`, statements)
}

// awaitStatuses waits until the table's distinct statuses are these, in alphabetical order.
// In a Queue table, a number that was drawn and has no row counts as SENT.
func (s *docsShell) awaitStatuses(want string) {
	s.t.Helper()
	from := `(SELECT CASE WHEN o.id IS NULL THEN 'SENT' WHEN failed_at IS NULL THEN 'READY' ELSE 'FAILED' END AS status
		FROM outbox AS o FULL JOIN generate_series(1, pg_sequence_last_value('outbox_id_seq')) AS n ON n = o.id) AS statuses`
	if s.inRows {
		from = "outbox"
	}
	require.NoError(s.t, stack.Await(s.t.Context(), 3*time.Minute, "statuses "+want, func(context.Context) (bool, string, error) {
		got := s.sql("SELECT string_agg(DISTINCT status, ' ' ORDER BY status) FROM " + from)
		return got == want, got, nil
	}))
}

func (s *docsShell) write(file, text string) {
	s.t.Helper()
	require.NoError(s.t, os.WriteFile(filepath.Join(s.dir, file), []byte(text), 0o600))
}
