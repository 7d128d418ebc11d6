package integration

import (
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/docs"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/testfleet"
)

// laptop is an empty database with its owner's URL, and the name of a topic that does not exist.
type laptop struct {
	t          *testing.T
	url, topic string
	password   string
	owner      *pgxpool.Pool
}

func newLaptop(t *testing.T) *laptop { t.Helper(); return newLaptopOn(t, sharedDatabase(t)) }

func newLaptopOn(t *testing.T, server *pgserver.Server) *laptop {
	t.Helper()
	needServers(t)
	name := testfleet.NewName("laptop")
	require.NoError(t, server.CreateRole(t.Context(), name))
	require.NoError(t, server.CreateDatabase(t.Context(), name, name))
	url, _, _ := strings.Cut(server.URL(name, name), "?")
	owner, err := pgxpool.New(t.Context(), url)
	require.NoError(t, err)
	t.Cleanup(owner.Close)
	return &laptop{t: t, url: url, topic: name, password: server.Password(name), owner: owner}
}

func (l *laptop) exec(sql string) {
	l.t.Helper()
	_, err := l.owner.Exec(l.t.Context(), sql)
	require.NoError(l.t, err)
}

func (l *laptop) value(sql string) (text string) {
	l.t.Helper()
	require.NoError(l.t, l.owner.QueryRow(l.t.Context(), "SELECT ("+sql+")::text").Scan(&text))
	return text
}

func (l *laptop) records() int64 {
	l.t.Helper()
	count, err := broker.Admin().Records(l.topic)
	require.NoError(l.t, err)
	return count
}

// program is a running command.
type program struct {
	t       *testing.T
	process *os.Process
	logFile string
	ended   chan struct{}
	status  int
}

// start runs a command with the laptop's variables. The test's cleanup kills it and searches its
// output for the password.
func (l *laptop) start(variables []string, command ...string) *program {
	l.t.Helper()
	p := &program{t: l.t, logFile: filepath.Join(l.t.TempDir(), "log"), ended: make(chan struct{})}
	log, err := os.Create(p.logFile)
	require.NoError(l.t, err)
	c := exec.Command(command[0], command[1:]...)
	c.Env, c.Stdout, c.Stderr = append(os.Environ(), variables...), log, log
	require.NoError(l.t, c.Start())
	require.NoError(l.t, log.Close())
	p.process = c.Process
	go func() {
		defer close(p.ended)
		_ = c.Wait()
		p.status = c.ProcessState.ExitCode()
	}()
	l.t.Cleanup(func() {
		_ = p.process.Kill()
		<-p.ended
		require.NotContains(l.t, p.log(), l.password)
		if l.t.Failed() {
			l.t.Log(p.log())
		}
	})
	return p
}

// relay starts a relay by flags alone. Later flags replace earlier ones.
func (l *laptop) relay(flags ...string) *program {
	l.t.Helper()
	return l.start(nil, append([]string{
		binary, "relay", "--database-url", l.url, "--brokers", broker.Addresses()[0], "--topic", l.topic, "--listen=", "--metrics-listen=",
	}, flags...)...)
}

// block runs a block of the guide with bash. The relay serves no ports, because the defaults are
// not the test's own.
func (l *laptop) block(name string) *program {
	l.t.Helper()
	code := strings.NewReplacer("localhost:9092", broker.Addresses()[0], "orders", l.topic, "relayfleet relay", "exec "+binary+" relay").Replace(guideBlock(l.t, name))
	return l.start([]string{"DATABASE_URL=" + l.url, "RELAYFLEET_LISTEN=", "RELAYFLEET_METRICS_LISTEN="}, "bash", "-ec", code)
}

// guideBlocks reads the whole manual, which takes most of a second.
var guideBlocks = sync.OnceValues(func() (map[string]docs.Block, error) { return docs.NamedBlocks("../..") })

func guideBlock(t *testing.T, name string) string {
	t.Helper()
	blocks, err := guideBlocks()
	require.NoError(t, err)
	require.Contains(t, blocks, name)
	return blocks[name].Code
}

func (p *program) log() string { return read(p.t, p.logFile) }

func (p *program) awaitLog(part string) {
	p.t.Helper()
	require.Eventually(p.t, func() bool { return strings.Contains(p.log(), part) }, soon, 20*time.Millisecond, part)
}

func (p *program) requireExit(status int, parts ...string) {
	p.t.Helper()
	select {
	case <-p.ended:
	case <-time.After(soon):
		require.Fail(p.t, "the command did not end")
	}
	require.Equal(p.t, status, p.status)
	for _, part := range parts {
		require.Contains(p.t, p.log(), part)
	}
}

func (p *program) requireRunningFor(d time.Duration) {
	p.t.Helper()
	select {
	case <-p.ended:
		require.Fail(p.t, "the command ended early")
	case <-time.After(d):
	}
}

func (p *program) terminate() { require.NoError(p.t, p.process.Signal(syscall.SIGTERM)) }

// occupy listens on a port of the test's own, and never responds.
func occupy(t *testing.T) net.Listener {
	t.Helper()
	listener, err := (&net.ListenConfig{}).Listen(context.Background(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	return listener
}

func TestOneCommandPublishesAPayloadFullOfEscapes(t *testing.T) {
	t.Parallel()
	needServers(t)
	for _, tool := range []string{"psql", "kcat"} {
		_, err := exec.LookPath(tool)
		require.NoError(t, err, "on Debian, install kcat and postgresql-client")
	}
	l := newLaptop(t)
	relay := l.block("standalone/command")
	relay.awaitLog(`"msg":"relay ready"`)
	require.Regexp(t, `"level":"WARN","msg":"topic created".*"replicas":1,.*losing a broker would lose events`, relay.log())
	require.Equal(t, 1, strings.Count(relay.log(), `"level":"WARN"`), relay.log())
	require.Equal(t, "json", l.value("SELECT atttypid::regtype FROM pg_attribute WHERE attrelid = 'public.outbox'::regclass AND attname = 'payload'"))
	require.Equal(t, "relayfleet", l.value("SELECT string_agg(DISTINCT schemaname, ',') FROM pg_tables WHERE tablename LIKE 'relayfleet%'"))

	const payload = `{"note": "a \"gift\"\nfor Zo\u00eb", "path": "C:\\new"}`
	l.exec("INSERT INTO outbox (key, payload) VALUES ('order-7', '" + payload + "')")
	l.start(nil, "kcat", "-C", "-b", broker.Addresses()[0], "-t", l.topic, "-c", "1").requireExit(0, payload+"\n")
	relay.terminate()
	relay.requireExit(0)

	again := l.block("standalone/drain")
	again.requireExit(0, "outbox drained")
	require.NotContains(t, again.log(), "changing the database")
	require.NotContains(t, again.log(), "topic created")
	require.EqualValues(t, 1, l.records())
}

// go install refuses a module with these directives.
func TestGoInstallCanBuildTheModule(t *testing.T) {
	module := read(t, "../../go.mod")
	require.NotRegexp(t, `(?m)^\s*(replace|exclude)\b`, module)
	first, _, _ := strings.Cut(module, "\n")
	require.Equal(t, "go install "+strings.TrimPrefix(first, "module ")+"@latest", strings.TrimSpace(guideBlock(t, "standalone/install")))
}

func TestRelaysCreateAtTheSameTime(t *testing.T) {
	t.Parallel()
	l := newLaptop(t)
	all := []*program{l.relay("--create", "--drain"), l.relay("--create", "--drain"), l.relay("--create", "--drain", "--table", "Shop.Events")}
	for _, relay := range all {
		relay.requireExit(0)
	}
	require.Equal(t, "0", l.value(`SELECT count(*) FROM outbox, "Shop"."Events"`))
}

func TestCreateLeavesHistoryAlone(t *testing.T) {
	t.Parallel()
	l := newLaptop(t)
	l.exec(`CREATE TABLE outbox (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, event_id uuid NOT NULL DEFAULT gen_random_uuid(),
		topic text, key text, payload json, headers jsonb, created_at timestamptz NOT NULL DEFAULT now());
		INSERT INTO outbox (payload) VALUES ('1')`)
	const table = "SELECT to_jsonb(o) FROM outbox AS o"
	before := l.value(table)
	l.relay("--create").requireExit(1, "holds rows", "--existing-rows")
	require.Equal(t, before, l.value(table))

	l.exec("DELETE FROM outbox")
	l.relay("--create", "--drain").requireExit(0)
	require.Zero(t, l.records())
}

// An application's migration may make the table, and write events, before the first relay starts.
func TestCreateServesAPreparedTableUnlessAColumnMayMarkItsRows(t *testing.T) {
	t.Parallel()
	l := newLaptop(t)
	l.start(nil, binary, "schema", "apply", "--database-url", l.url).requireExit(0)
	l.exec(`CREATE TABLE marked (LIKE outbox INCLUDING DEFAULTS INCLUDING IDENTITY, PRIMARY KEY (id), done boolean);
		INSERT INTO marked (payload, done) VALUES ('1', true); INSERT INTO outbox (payload) VALUES ('2')`)
	l.relay("--create", "--drain", "--table", "marked").requireExit(1, "--existing-rows")
	l.relay("--create", "--drain").requireExit(0)
	require.EqualValues(t, 1, l.records())
}

func TestMistakesEndTheCommandWithTheirCause(t *testing.T) {
	t.Parallel()
	l := newLaptop(t)
	l.relay("--create", "--database-url", strings.Replace(l.url, l.password, "x"+l.password, 1)).requireExit(1, "password authentication failed")
	l.relay("--database-url", l.url+"?sslmode=no-verify").requireExit(1, "parameter sslmode")
	l.relay("--listen", occupy(t).Addr().String()).requireExit(1, "address already in use")
	l.start(nil, binary, "relay", l.url).requireExit(1, "--database-url")
	l.exec("REVOKE CREATE ON SCHEMA public FROM pg_database_owner")
	l.relay("--create").requireExit(1, "permission denied for schema public", "schema apply")
}
