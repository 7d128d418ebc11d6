package controllers

import (
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/relay/report"
)

// Each trouble has a reason of its own and a sentence that says what to do; when
// it is mended the condition follows without anybody's help.
func TestTroublesFromAReport(t *testing.T) {
	t.Parallel()
	const missing = `Secret "orders-db-app" with key "uri" is missing: create it, or correct spec.database.uriFrom`
	for name, tc := range map[string]struct {
		say       func(*report.Report)
		condition string
		reason    string
		message   string
		// ready is the reason of Ready with a relay that is ready.
		ready string
		state status.Status
	}{
		"Secret or key is missing": {
			database(report.CredentialsMissing), v1alpha1.ConditionDatabaseReachable,
			"CredentialsMissing", missing, "CredentialsMissing", status.InProgressStatus,
		},
		"unreadable URI": {
			database(report.CredentialsInvalid), v1alpha1.ConditionDatabaseReachable,
			"CredentialsInvalid",
			`Secret "orders-db-app" with key "uri" cannot be read: write a URI as postgresql://user:password@host:port/database, with %40 for an @ in the password, and certificates as PEM`,
			"CredentialsInvalid", status.FailedStatus,
		},
		"wrong password": {
			database(report.AuthenticationFailed), v1alpha1.ConditionDatabaseReachable,
			"DatabaseAuthenticationFailed",
			`the database refuses user or password: correct them in Secret "orders-db-app" with key "uri"`,
			"DatabaseAuthenticationFailed", status.InProgressStatus,
		},
		"unreachable database": {
			database(report.Unreachable), v1alpha1.ConditionDatabaseReachable,
			"DatabaseUnreachable",
			`no connection to the database: check that it runs, host and port in Secret "orders-db-app" with key "uri", and network policies`,
			reasonRelaysRunning, status.CurrentStatus,
		},
		"weaker TLS than asked for": {
			database(report.TLSTooWeak), v1alpha1.ConditionDatabaseReachable,
			"TLSTooWeak",
			`Secret "orders-db-app" with key "uri" asks for a weaker sslmode than spec.database.tls.mode: raise the one or lower the other`,
			"TLSTooWeak", status.FailedStatus,
		},
		"certificate not accepted": {
			database(report.TLSFailed), v1alpha1.ConditionDatabaseReachable,
			"DatabaseTLSFailed",
			"the database's certificate is not accepted, or it speaks no TLS: check spec.database.tls and name its CA in spec.database.tls.caFrom",
			"DatabaseTLSFailed", status.InProgressStatus,
		},
		"missing database": {
			database(report.DatabaseMissing), v1alpha1.ConditionDatabaseReachable,
			"DatabaseMissing",
			`the server has no database of the name in Secret "orders-db-app" with key "uri": create it, or correct the name`,
			"DatabaseMissing", status.InProgressStatus,
		},
		"missing table": {
			schema(report.TableMissing), v1alpha1.ConditionSchemaValid,
			"TableMissing",
			`table "public.outbox" does not exist: create it, correct spec.table (a view cannot serve), or grant USAGE on its schema`,
			"TableMissing", status.InProgressStatus,
		},
		"missing columns": {
			schema(report.ColumnsMissing, "lease_until", "generation"), v1alpha1.ConditionSchemaValid,
			"ColumnsMissing", `table "public.outbox" lacks columns generation, lease_until: add them`,
			"ColumnsMissing", status.InProgressStatus,
		},
		"missing grant": {
			schema(report.PermissionDenied), v1alpha1.ConditionSchemaValid,
			"PermissionDenied",
			`the database user may not use table "public.outbox": grant SELECT and UPDATE on it, USAGE on its schema, and CONNECT on the database`,
			"PermissionDenied", status.InProgressStatus,
		},
		"row security": {
			schema(report.RowSecurity), v1alpha1.ConditionSchemaValid,
			"RowSecurity",
			`row security decides which rows of table "public.outbox" the database user sees: let it pass over the policies, or disable them`,
			"RowSecurity", status.InProgressStatus,
		},
		"a pooler that is not told of": {
			database(report.PoolingMismatch), v1alpha1.ConditionDatabaseReachable,
			"PoolingMismatch",
			`a pooler in transaction mode stands before the database: set spec.database.pooling to Transaction, or let Secret "orders-db-app" with key "uri" lead past it`,
			"PoolingMismatch", status.FailedStatus,
		},
		"unreachable broker": {
			broker(report.Unreachable), v1alpha1.ConditionBrokerReachable,
			"BrokerUnreachable",
			"no connection to kafka:9092: check that the broker runs, spec.kafka.bootstrapServers, its advertised addresses, and network policies",
			reasonRelaysRunning, status.CurrentStatus,
		},
		"missing topic": {
			broker(report.TopicMissing), v1alpha1.ConditionBrokerReachable,
			"TopicMissing", `the broker does not have topic "orders.events": create it, or correct spec.topic`,
			"TopicMissing", status.InProgressStatus,
		},
		"forbidden topic": {
			broker(report.TopicForbidden), v1alpha1.ConditionBrokerReachable,
			"TopicForbidden", `the broker does not allow writing to topic "orders.events": grant Write and Describe on it`,
			"TopicForbidden", status.InProgressStatus,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			o := w.outbox()
			w.create(o)
			pod := w.pod(o, tc.say)
			w.startOperator()
			w.deployed(1)
			require.Equal(t, tc.message, w.waitFor(tc.condition, metav1.ConditionFalse, tc.reason).Message)
			value := metav1.ConditionFalse
			if tc.ready == reasonRelaysRunning {
				value = metav1.ConditionTrue
			}
			w.waitFor(v1alpha1.ConditionReady, value, tc.ready)
			require.Equal(t, tc.state, w.kstatus())
			require.Equal(t, 1, w.events(tc.reason))

			w.says(o, pod, well)
			w.wait("well again", func(o *v1alpha1.OutboxRelay) bool {
				return meta.IsStatusConditionTrue(o.Status.Conditions, tc.condition) &&
					meta.IsStatusConditionTrue(o.Status.Conditions, v1alpha1.ConditionReady)
			})
			require.Equal(t, status.CurrentStatus, w.kstatus())
		})
	}
}

func TestRowsMayNameEveryTopic(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox(func(o *v1alpha1.OutboxRelay) {
		o.Spec.Topic, o.Spec.Mapping.Preset = "", v1alpha1.PresetDebezium
	})
	w.create(o)
	w.pod(o, well)
	w.startOperator()
	w.deployed(1)
	reachable := w.waitFor(v1alpha1.ConditionBrokerReachable, metav1.ConditionTrue, reasonReachable)
	require.Equal(t, "the relays can publish to the topics that rows name", reachable.Message)
}

// With no relay ready yet, an outage is why; it says so instead of "not ready".
func TestAnOutageAtTheStartIsWhyNothingIsReady(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.outbox()
	w.create(o)
	w.pod(o, database(report.Unreachable))
	w.startOperator()
	w.deployed(0)
	w.waitFor(v1alpha1.ConditionReady, metav1.ConditionFalse, "DatabaseUnreachable")
}
