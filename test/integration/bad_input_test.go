package integration

import (
	"net"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
	"github.com/relayfleet/relayfleet/test/kit/pgbouncer"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
	"github.com/relayfleet/relayfleet/test/kit/volume"
)

// badInput is one misconfiguration, its fix and the codes that the relay must report.
type badInput struct {
	input    string
	breakIt  func(f *fleet)
	fix      func(f *fleet)
	database problem.Code
	schema   problem.Code
	broker   problem.Code
	details  []string
}

func badURI(content func(f *fleet) string) func(*fleet) {
	return func(f *fleet) { f.write("uri", content(f)) }
}

func restoreURI(f *fleet) { f.write("uri", f.uri()) }

func badInputs(t *testing.T) []badInput {
	t.Helper()
	lateDatabase, lateBroker := testnet.UnusedAddress(t), testnet.UnusedAddress(t)
	proxy := testnet.NewFakeServer(t)
	return []badInput{
		{
			input:    "the file with the URI is missing",
			breakIt:  func(f *fleet) { require.NoError(f.t, volume.Remove(f.Dir, "uri")) },
			fix:      restoreURI,
			database: problem.CredentialsMissing, broker: problem.OK,
		}, {
			input:    "the file with the URI is empty",
			breakIt:  badURI(func(*fleet) string { return "" }),
			fix:      restoreURI,
			database: problem.CredentialsMissing, broker: problem.OK,
		}, {
			input: "the URI is garbage with a password in it",
			breakIt: badURI(func(f *fleet) string {
				return f.changedURI(func(u *url.URL) { u.Host = "host with spaces:port"; u.RawQuery = "%zz" })
			}),
			fix:      restoreURI,
			database: problem.CredentialsInvalid, broker: problem.OK,
		}, {
			input: "the database cannot be reached",
			breakIt: badURI(func(f *fleet) string {
				return f.changedURI(func(u *url.URL) { u.Host = lateDatabase })
			}),
			fix:      func(f *fleet) { testnet.NewProxyAt(f.t, lateDatabase, database.Address()) },
			database: problem.Unreachable, broker: problem.OK,
		}, {
			input: "the password is wrong",
			breakIt: badURI(func(f *fleet) string {
				f.secrets = append(f.secrets, "not-the-password")
				return f.changedURI(func(u *url.URL) { u.User = url.UserPassword(f.Role, "not-the-password") })
			}),
			fix:      func(f *fleet) { f.exec("ALTER ROLE " + f.Role + " PASSWORD 'not-the-password'") },
			database: problem.AuthenticationFailed, broker: problem.OK,
		}, {
			input:    "the server has no such database",
			breakIt:  badURI(func(f *fleet) string { return f.changedURI(func(u *url.URL) { u.Path = "/elsewhere" }) }),
			fix:      restoreURI,
			database: problem.DatabaseMissing, broker: problem.OK,
		}, {
			input: "the server's certificate is of another authority",
			breakIt: func(f *fleet) {
				other, err := authority.New("another")
				require.NoError(f.t, err)
				f.write("ca.crt", string(other.PEM()))
			},
			fix:      func(f *fleet) { f.write("ca.crt", read(f.t, database.CAFile())) },
			database: problem.TLSFailed, broker: problem.OK,
		}, {
			input: "a proxy claims that the server does not support TLS",
			breakIt: func(f *fleet) {
				proxy.Handle(func(conn net.Conn) {
					_, _ = conn.Write([]byte("N"))
					testnet.Discard(conn)
				})
				f.write("uri", f.changedURI(func(u *url.URL) { u.Host = proxy.Address() }))
			},
			fix: func(f *fleet) {
				f.requireNoSecret(proxy.Received())
				proxy.Handle(testnet.Forward(database.Address()))
			},
			database: problem.TLSFailed, broker: problem.OK,
		}, {
			input:    "the table does not exist",
			breakIt:  func(f *fleet) { f.exec("ALTER TABLE outbox RENAME TO hidden") },
			fix:      func(f *fleet) { f.exec("ALTER TABLE hidden RENAME TO outbox") },
			database: problem.OK, schema: problem.TableMissing, broker: problem.OK,
		}, {
			input:    "the table lacks columns",
			breakIt:  func(f *fleet) { f.exec("ALTER TABLE outbox RENAME claim_token TO hidden") },
			fix:      func(f *fleet) { f.exec("ALTER TABLE outbox RENAME hidden TO claim_token") },
			database: problem.OK, schema: problem.ColumnsMissing, broker: problem.OK, details: []string{problem.DetailServed, "claim_token"},
		}, {
			input: "the role lacks grants",
			breakIt: func(f *fleet) {
				f.exec("REVOKE ALL ON TABLE outbox FROM " + f.Role)
				f.exec("REVOKE UPDATE (status, generation, claim_token, attempts, lease_until, next_attempt_at, sent_at, failed_at, last_error) ON TABLE outbox FROM " + f.Role)
			},
			fix: func(f *fleet) {
				f.exec(tablesql.Grants(f.Tables.Outbox(), settings.PresetRelayfleet.Mapping(), f.Role))
			},
			database: problem.OK, schema: problem.PermissionDenied, broker: problem.OK,
		}, {
			input:    "the table refuses a status of the mapping",
			breakIt:  func(f *fleet) { f.exec("ALTER TABLE outbox ADD CONSTRAINT own CHECK (status <> 'FAILED')") },
			fix:      func(f *fleet) { f.exec("ALTER TABLE outbox DROP CONSTRAINT own") },
			database: problem.OK, schema: problem.StatusNotAllowed, broker: problem.OK, details: []string{problem.DetailServed, "status"},
		}, {
			input:    "row security hides the rows",
			breakIt:  func(f *fleet) { f.exec("ALTER TABLE outbox ENABLE ROW LEVEL SECURITY") },
			fix:      func(f *fleet) { f.exec("ALTER TABLE outbox DISABLE ROW LEVEL SECURITY") },
			database: problem.OK, schema: problem.RowSecurity, broker: problem.OK,
		}, {
			input:    "the id is not unique",
			breakIt:  func(f *fleet) { f.exec("ALTER TABLE outbox DROP CONSTRAINT outbox_pkey CASCADE") },
			fix:      func(f *fleet) { f.exec("ALTER TABLE outbox ADD PRIMARY KEY (id)") },
			database: problem.OK, schema: problem.IDNotUnique, broker: problem.OK, details: []string{problem.DetailServed, "id"},
		}, {
			input: "a pooler in transaction mode that the settings do not know of",
			breakIt: func(f *fleet) {
				pooler := pgbouncer.StartForTest(f.t, database, pgbouncer.Options{Roles: []string{f.Role}})
				f.write("uri", pooler.URI(f.Name, f.Role))
			},
			fix:      restoreURI,
			database: problem.PoolingMismatch, broker: problem.OK,
		}, {
			input: "the broker cannot be reached",
			breakIt: func(f *fleet) {
				f.Settings.Kafka.BootstrapServers = []string{lateBroker}
			},
			fix:      func(f *fleet) { testnet.NewProxyAt(f.t, lateBroker, broker.Addresses()[0]) },
			database: problem.OK, schema: problem.OK, broker: problem.Unreachable,
		}, {
			input:    "the topic does not exist",
			breakIt:  func(f *fleet) { require.NoError(f.t, broker.Admin().DeleteTopic(f.t.Context(), f.Name)) },
			fix:      func(f *fleet) { f.createTopic() },
			database: problem.OK, schema: problem.OK, broker: problem.TopicMissing,
		},
	}
}

func TestBadInputIsReportedAndFixedWithoutRestart(t *testing.T) {
	t.Parallel()
	for _, w := range everyNth(4, badInputs(t)) {
		t.Run(w.input, func(t *testing.T) {
			t.Parallel()
			f := newRowsFleet(t)
			f.produce(200)
			w.breakIt(f)
			r := f.start()
			requireReported(t, r, w)
			w.fix(f)
			r.awaitRunning()
			f.consume()
			v := f.requireDelivered()
			require.Empty(t, v.Duplicates)
			require.EqualValues(t, 200, f.count("status = 'SENT' AND attempts = 1 AND generation = 1"))
			require.True(t, r.Running())
		})
	}
}

func requireReported(t *testing.T, r *relay, w badInput) {
	t.Helper()
	schemaCode := w.schema
	if schemaCode == "" {
		schemaCode = problem.Unchecked
	}
	r.await("database "+string(w.database)+", schema "+string(schemaCode)+", broker "+string(w.broker),
		func(c report.Report) bool {
			return c.Database.Code == w.database && c.Schema.Code == schemaCode && c.Broker.Code == w.broker
		})
	got := r.report()
	require.Equal(t, report.Waiting, got.State)
	if w.details != nil {
		require.Equal(t, w.details, got.Schema.Details)
	}
	if w.schema == problem.OK {
		r.await("the backlog", func(c report.Report) bool { return c.Backlog != nil && c.Backlog.Eligible == 200 })
	}
	require.Zero(t, got.Rates)
	require.False(t, r.isReady())
}

func TestSchemaWarningsAreReportedWhilePublishing(t *testing.T) {
	t.Parallel()
	f := newRowsFleet(t)
	f.exec("DROP INDEX outbox_suspects; ALTER TABLE outbox DROP CONSTRAINT outbox_check")
	f.exec("INSERT INTO outbox (event_id, status) VALUES (gen_random_uuid(), 'INPROGRESS')")
	f.produce(200)
	f.consume()
	r := f.start()
	r.await("findings", func(c report.Report) bool { return len(c.Findings) > 0 })
	require.Equal(t, []problem.Code{"LeaseUnchecked", "IndexMissing"}, r.report().Findings)
	require.True(t, f.becomesTrue("SELECT count(*) = 200 FROM outbox WHERE status = 'SENT'", soon))
	require.Contains(t, r.log(), "CREATE INDEX CONCURRENTLY")
}

func TestInvalidSettingsExitWithEveryProblem(t *testing.T) {
	t.Parallel()
	f := newRowsFleet(t)
	f.Settings.Fleet.UID = "" // Without an operator to report to, the relay exits.
	f.Settings.BatchSize = 20000
	f.Settings.Topic = "orders events"
	f.Settings.Kafka.BootstrapServers = []string{"kafka"}
	r := f.start()
	require.Equal(t, 1, r.awaitExit())
	for _, p := range []string{"batchSize:", "topic:", "kafka.bootstrapServers[0]:"} {
		require.Contains(t, r.log(), p)
	}
}
