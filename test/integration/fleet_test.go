package integration

import (
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/secrecy"
	"github.com/relayfleet/relayfleet/test/kit/testfleet"
	"github.com/relayfleet/relayfleet/test/kit/volume"
)

const (
	// soon bounds every wait for something that must happen. It costs time only in a test that
	// fails, so it is long enough for a machine that is starved.
	soon = 2 * time.Minute
	// often is this long because most polls scan a table and several tests poll at once.
	often = 80 * time.Millisecond
	// logDelay is how long a test waits for the log line that explains a duplicate. A relay writes it
	// when it retries the failed settle, which can be a second after it has published the event again.
	logDelay = 5 * time.Second
	// partitions is the partition count of a fleet's topic.
	partitions = 4
)

// fleet has a database, a role and a topic of its own. Its methods fail the test on an error.
type fleet struct {
	*testfleet.Fleet
	t      *testing.T
	server *pgserver.Server
	// secrets must not appear in any output.
	secrets []string
	// burst is the size of the last call to produce.
	burst int
	// memory is the relays' limit, in bytes; 0: none.
	memory int64
	// metricsAddress is empty unless a test reads metrics.
	metricsAddress string
	// environment has the relays' only further variables.
	environment []string
}

// newFleet makes everything that a relay needs, and starts none. Its table has preset Queue, as the
// table of a new user does.
func newFleet(t *testing.T) *fleet {
	t.Helper()
	return newFleetOf(t, sharedDatabase(t), settings.PresetQueue)
}

// newRowsFleet is newFleet with claims in rows.
func newRowsFleet(t *testing.T) *fleet {
	t.Helper()
	return newRowsFleetOn(t, sharedDatabase(t))
}

// newRowsFleetOn is newRowsFleet on the given server.
func newRowsFleetOn(t *testing.T, server *pgserver.Server) *fleet {
	t.Helper()
	return newFleetOf(t, server, settings.PresetRelayfleet)
}

// newFleetOf is newFleet on the given server, with a table of the given preset.
func newFleetOf(t *testing.T, server *pgserver.Server, preset settings.Preset) *fleet {
	t.Helper()
	f := prepareFleet(t, server, preset)
	f.createRole()
	f.createDatabase("postgres")
	// The role gets only the documented grants, without the defaults of PUBLIC.
	f.exec("REVOKE ALL ON DATABASE " + f.Name + " FROM PUBLIC; REVOKE ALL ON SCHEMA public FROM PUBLIC; " +
		"GRANT CONNECT ON DATABASE " + f.Name + " TO " + f.Role)
	require.NoError(t, f.CreateTables(t.Context()))
	f.createTopic()
	f.Settings.Database = settings.Database{URIFile: filepath.Join(f.Dir, "uri"), TLS: settings.TLS{CAFile: filepath.Join(f.Dir, "ca.crt")}}
	f.write("uri", f.uri())
	f.write("ca.crt", read(t, server.CAFile()))
	return f
}

// prepareFleet creates nothing on the servers.
func prepareFleet(t *testing.T, server *pgserver.Server, preset settings.Preset) *fleet {
	t.Helper()
	needServers(t)
	name := testfleet.NewName("fleet")
	config := testfleet.Config{Name: name, Role: "relay_" + name, Binary: binary, Dir: t.TempDir(), Brokers: broker.Admin()}
	return &fleet{Fleet: testfleet.New(config, "public", preset), t: t, server: server}
}

func (f *fleet) createRole() {
	f.t.Helper()
	require.NoError(f.t, f.server.CreateRole(f.t.Context(), f.Role))
	f.secrets = append(f.secrets, f.server.Password(f.Role))
}

func (f *fleet) createDatabase(owner string) {
	f.t.Helper()
	require.NoError(f.t, f.server.CreateDatabase(f.t.Context(), f.Name, owner))
	f.connect(f.server.URL(f.Name, owner))
}

func (f *fleet) connect(ownerURL string) {
	f.t.Helper()
	pool, err := pgxpool.New(f.t.Context(), ownerURL)
	require.NoError(f.t, err)
	f.t.Cleanup(pool.Close)
	f.UseOwner(pool)
}

func (f *fleet) createOrderIndexes(order sqlstore.Order) {
	f.t.Helper()
	require.NoError(f.t, f.CreateOrderIndexes(f.t.Context(), order))
}

func (f *fleet) createTopic() {
	f.t.Helper()
	require.NoError(f.t, f.CreateTopic(f.t.Context(), partitions, nil))
}

// uri is the connection URI as a Secret has it: without TLS parameters.
func (f *fleet) uri() string {
	uri, _, _ := strings.Cut(f.server.URL(f.Name, f.Role), "?")
	return uri
}

// changedURI is uri with a part replaced.
func (f *fleet) changedURI(change func(*url.URL)) string {
	u, err := url.Parse(f.uri())
	require.NoError(f.t, err)
	change(u)
	return u.String()
}

// rotatedURI is uri with another password.
func (f *fleet) rotatedURI(password string) string {
	return f.changedURI(func(u *url.URL) { u.User = url.UserPassword(f.Role, password) })
}

// write replaces a file of the Secret that is mounted for the relays.
func (f *fleet) write(name, content string) {
	f.t.Helper()
	require.NoError(f.t, volume.Write(f.Dir, name, content+"\n"))
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(text)
}

func (f *fleet) exec(sql string) {
	f.t.Helper()
	_, err := f.Owner.Exec(f.t.Context(), sql)
	require.NoError(f.t, err)
}

// count counts rows of the outbox.
func (f *fleet) count(where string, args ...any) int64 {
	f.t.Helper()
	n, err := f.Count(f.t.Context(), where, args...)
	require.NoError(f.t, err)
	return n
}

// produce commits events, and rolls others back.
func (f *fleet) produce(events int) {
	f.t.Helper()
	f.burst = events
	plan := load.Plan{RollBack: 0.2, Keys: 200}
	require.NoError(f.t, load.NewProducer(f.Tables, plan).Burst(f.t.Context(), events))
}

// produceSteadily commits events until stop is called. A quick run saves CPU time with ten
// transactions a second.
func (f *fleet) produceSteadily(perSecond float64) (stop func()) {
	return f.produceWith(load.Plan{RollBack: 0.1, Keys: 200, EventsPerTransaction: effort.Pick(int(perSecond/10), 5)}, perSecond)
}

// produceWith is produceSteadily with a custom plan.
func (f *fleet) produceWith(plan load.Plan, perSecond float64) (stop func()) {
	stop = f.Produce(f.t.Context(), plan, perSecond)
	f.t.Cleanup(stop)
	return stop
}

// consume writes receipts until the test ends.
func (f *fleet) consume() {
	stop := f.Consume(f.t.Context())
	f.t.Cleanup(func() { require.NoError(f.t, stop()) })
}

func (f *fleet) consumeFrom(cluster admin.Cluster) {
	f.Brokers = cluster
	f.consume()
}

// requireDelivered waits until all events are delivered and fails the test on any violation.
func (f *fleet) requireDelivered() load.Verdict {
	f.t.Helper()
	return f.requireVerdictOf(f.Checker())
}

// requireOrdered is requireDelivered that also checks the order of each key with claims in rows,
// and allows mayFail FAILED rows. Unless the test has recorded a fault, it allows no duplicate.
func (f *fleet) requireOrdered(mayFail int64) {
	f.t.Helper()
	checker := f.Checker()
	checker.Ordered, checker.MayFail = true, mayFail
	f.requireVerdictOf(checker)
}

func (f *fleet) requireVerdictOf(checker load.Checker) load.Verdict {
	f.t.Helper()
	v, err := checker.Await(f.t.Context(), soon)
	for until := time.Now().Add(logDelay); err == nil && len(v.Unexplained()) > 0 && time.Now().Before(until); {
		time.Sleep(often)
		v, err = checker.Check(f.t.Context())
	}
	require.NoError(f.t, err)
	require.NoError(f.t, v.Err(), "%s", v)
	f.t.Log(v)
	return v
}

// awaitVerdict waits until all events are delivered or FAILED. The verdict allows mayFail FAILED
// rows.
func (f *fleet) awaitVerdict(mayFail int64) load.Verdict {
	f.t.Helper()
	checker := f.Checker()
	checker.MayFail = mayFail
	v, err := checker.Await(f.t.Context(), soon)
	require.NoError(f.t, err)
	return v
}

func (f *fleet) requireNoSecret(text string) {
	f.t.Helper()
	require.Empty(f.t, secrecy.Found(text, f.secrets...))
}

// within is the limit for something that must happen in that time. Only a full run has the machine
// to itself, so a quick run just requires that it happens.
func within(limit time.Duration) time.Duration { return effort.Pick(soon, limit) }

// staysTrue evaluates a boolean query after a delay.
func (f *fleet) staysTrue(query string, after time.Duration) bool {
	f.t.Helper()
	time.Sleep(after)
	return f.becomesTrue(query, 0)
}

// becomesTrue polls a boolean query until it is true or the time is up.
func (f *fleet) becomesTrue(query string, limit time.Duration) bool {
	f.t.Helper()
	for until := time.Now().Add(limit); ; time.Sleep(often) {
		var yes bool
		require.NoError(f.t, f.Owner.QueryRow(f.t.Context(), query).Scan(&yes))
		if yes || time.Now().After(until) {
			return yes
		}
	}
}
