package tables

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/relays"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// binDir holds the program.
var binDir string

func TestMain(m *testing.M) { database.Main(m) }

func buildProgram(t *testing.T) {
	t.Helper()
	service.Need(t)
	binDir = t.TempDir()
	_, err := relays.Build(t.Context(), binDir, relays.WithoutManager)
	require.NoError(t, err)
}

// user has a database, a broker, and a shell with DATABASE_URL and BROKERS.
type user struct {
	t               *testing.T
	dir, url, topic string
	db              *pgx.Conn
	brokers         []string
	// role may only connect, with roleURL.
	role, roleURL string
}

func newUser(t *testing.T) *user {
	t.Helper()
	return newUserOn(t, database.Server(t))
}

func newUserOn(t *testing.T, server *pgserver.Server) *user {
	t.Helper()
	broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "orders", "outbox.event.order"))
	require.NoError(t, err)
	t.Cleanup(broker.Close)
	d := database.NewEmptyOn(t, server, outbox.Table{Schema: "public"})
	return &user{t: t, dir: t.TempDir(), url: d.URI(database.Owner), topic: "orders", db: d.Owner, brokers: broker.ListenAddrs(), role: d.Role, roleURL: d.URI(d.Role)}
}

func (u *user) sql(statements string) { database.Exec(u.t, u.db, statements) }

// try runs a script with the arguments as $1 and so on.
func (u *user) try(script string, args ...string) (stdout, stderr string, err error) {
	ctx, cancel := context.WithTimeout(u.t.Context(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", append([]string{"-euc", script, "bash"}, args...)...)
	cmd.Dir, cmd.Env = u.dir, []string{"PATH=" + binDir + ":" + os.Getenv("PATH"), "DATABASE_URL=" + u.url, "BROKERS=" + u.brokers[0]}
	var out, errOut bytes.Buffer
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = &out, &errOut, time.Second
	err = cmd.Run()
	return out.String(), errOut.String(), err
}

func (u *user) run(script string, args ...string) (stdout, stderr string) {
	stdout, stderr, err := u.try(script, args...)
	require.NoError(u.t, err, "%s\n%s\n%s", script, stderr, u.file())
	return stdout, stderr
}

// suggest writes relay.yaml, and returns what the user sees.
func (u *user) suggest(flags ...string) string {
	_, said := u.run(`relayfleet schema suggest --database-url "$DATABASE_URL" "$@" > relay.yaml`, flags...)
	return said
}

func (u *user) file() string {
	text, _ := os.ReadFile(filepath.Join(u.dir, "relay.yaml")) // Some tests have none.
	return string(text)
}

var offeredSQL = regexp.MustCompile(`(?m)^ +#   (.*;)$`)

// runOfferedSQL runs the statements in the comments of the settings, but not the preview of schema
// apply. If they ask for a condition, the suggestion must stay open until they have it.
func (u *user) runOfferedSQL(condition string, suggestFlags ...string) int {
	statements := offeredSQL.FindAllStringSubmatch(u.file(), -1)
	var block strings.Builder
	for _, statement := range statements {
		block.WriteString(statement[1] + "\n")
		if strings.Contains(statement[1], "ALTER TABLE") || strings.Contains(statement[1], "INDEX ON") {
			require.Regexp(u.t, "BEGIN; SET LOCAL lock_timeout .*(ALTER TABLE|INDEX ON) .* COMMIT;$", statement[1])
		}
	}
	if condition != "" {
		u.requireUnanswered(block.String())
		u.suggest(suggestFlags...)
		require.Equal(u.t, statements, offeredSQL.FindAllStringSubmatch(u.file(), -1))
	}
	for _, statement := range statements {
		u.sql(strings.Replace(statement[1], "YOUR CONDITION", condition, 1))
	}
	return len(statements)
}

// edit replaces the one line that has the same indentation and key.
func (u *user) edit(line string) {
	key, _, _ := strings.Cut(line, ":")
	old := regexp.MustCompile(`(?m)^` + key + `: .*$`)
	require.Len(u.t, old.FindAllString(u.file(), -1), 1, u.file())
	require.NoError(u.t, os.WriteFile(filepath.Join(u.dir, "relay.yaml"), []byte(old.ReplaceAllLiteralString(u.file(), line)), 0o600))
}

// answerKey answers the question about the key as its comment says, unless key is empty.
func (u *user) answerKey(key string) {
	if key == "" {
		return
	}
	require.Contains(u.t, u.file(), "ANSWER mapping.columns.key")
	u.edit("    key: " + key)
	if key == `""` && strings.Contains(u.file(), "  mode: Key") {
		u.edit("  mode: None")
	}
}

// records returns all records as "key value headers", without the headers that relays add to every
// record.
func (u *user) records() []string {
	return u.recordsWithout("event-id", "row-id", "created-at", "content-type")
}

func (u *user) recordsWithout(headers ...string) (records []string) {
	count, err := admin.Cluster{Addresses: u.brokers}.Records(u.topic)
	require.NoError(u.t, err)
	client, err := kgo.NewClient(kgo.SeedBrokers(u.brokers...), kgo.ConsumeTopics(u.topic))
	require.NoError(u.t, err)
	defer client.Close()
	for len(records) < int(count) {
		fetches := client.PollFetches(u.t.Context())
		require.NoError(u.t, fetches.Err())
		for _, r := range fetches.Records() {
			parts := []string{string(r.Key), string(r.Value)}
			for _, h := range r.Headers {
				if !slices.Contains(headers, h.Key) {
					parts = append(parts, h.Key+"="+string(h.Value))
				}
			}
			records = append(records, strings.TrimSpace(strings.Join(parts, " ")))
		}
	}
	return records
}
