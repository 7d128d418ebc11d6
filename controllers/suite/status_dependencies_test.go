package suite

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/test/kit/effort"
)

// Each problem has its own reason and message, and the condition recovers with the report.
func TestReportedProblemsSetConditions(t *testing.T) {
	t.Parallel()
	const missing = `Secret "orders-db-app" with key "uri" is missing: create it, or correct spec.database.uriFrom`
	for name, tc := range effort.Only(map[string]struct {
		change    func(*report.Report)
		condition string
		reason    string
		message   string
		// ready is the reason of Ready with a relay that is ready.
		ready string
		state status.Status
	}{
		"Secret or key is missing": {
			databaseProblem(problem.CredentialsMissing), v1beta1.ConditionDatabaseReachable,
			"CredentialsMissing", missing, "CredentialsMissing", status.InProgressStatus,
		},
		"unreadable URI": {
			databaseProblem(problem.CredentialsInvalid), v1beta1.ConditionDatabaseReachable,
			"CredentialsInvalid",
			`Secret "orders-db-app" with key "uri" cannot be read: write a URI as postgresql://user:password@host:port/database, with %40 for an @ in the password, and certificates as PEM`,
			"CredentialsInvalid", status.FailedStatus,
		},
		"wrong password": {
			databaseProblem(problem.AuthenticationFailed), v1beta1.ConditionDatabaseReachable,
			"DatabaseAuthenticationFailed",
			`the database refuses user or password: correct them in Secret "orders-db-app" with key "uri", or extend the role's VALID UNTIL if the password has expired`,
			"DatabaseAuthenticationFailed", status.InProgressStatus,
		},
		"unreachable database": {
			databaseProblem(problem.Unreachable), v1beta1.ConditionDatabaseReachable,
			"DatabaseUnreachable",
			`no connection to the database, as during a restart or a failover: the relays keep trying the address in Secret "orders-db-app" with key "uri", and log what they see`,
			conditions.ReasonRelaysRunning, status.CurrentStatus,
		},
		"weaker TLS than asked for": {
			databaseProblem(problem.TLSTooWeak), v1beta1.ConditionDatabaseReachable,
			"TLSTooWeak",
			`Secret "orders-db-app" with key "uri" has a weaker sslmode than spec.database.tls.mode: raise the sslmode, or lower the mode in the spec`,
			"TLSTooWeak", status.FailedStatus,
		},
		"certificate not accepted": {
			databaseProblem(problem.TLSFailed), v1beta1.ConditionDatabaseReachable,
			"DatabaseTLSFailed",
			"the database's certificate is not accepted, or the server does not offer TLS: check spec.database.tls and name its CA in spec.database.tls.caFrom",
			"DatabaseTLSFailed", status.InProgressStatus,
		},
		"missing database": {
			databaseProblem(problem.DatabaseMissing), v1beta1.ConditionDatabaseReachable,
			"DatabaseMissing",
			`the database named in Secret "orders-db-app" with key "uri" does not exist: create it, or correct the name`,
			"DatabaseMissing", status.InProgressStatus,
		},
		"missing table": {
			schemaProblem(problem.TableMissing), v1beta1.ConditionSchemaValid,
			"TableMissing",
			`table "public.outbox" does not exist: create it, correct spec.table (views are not supported), or grant USAGE on its schema`,
			"TableMissing", status.InProgressStatus,
		},
		"missing columns": {
			schemaProblem(problem.ColumnsMissing, "lease_until", "generation"), v1beta1.ConditionSchemaValid,
			"ColumnsMissing", `table "public.outbox" lacks columns generation, lease_until: ` + problem.DroppedColumnAdvice +
				"; otherwise correct spec.mapping, and once it fits, set spec.provision.table to add the columns that only relays use",
			"ColumnsMissing", status.InProgressStatus,
		},
		"missing grant": {
			schemaProblem(problem.PermissionDenied), v1beta1.ConditionSchemaValid,
			"PermissionDenied",
			`the database user may not use table "public.outbox": grant SELECT and UPDATE on it, USAGE on its schema, and CONNECT on the database`,
			"PermissionDenied", status.InProgressStatus,
		},
		"row security": {
			schemaProblem(problem.RowSecurity), v1beta1.ConditionSchemaValid,
			"RowSecurity",
			`row security may hide rows of table "public.outbox" from the database user: give the user a policy USING (true), or BYPASSRLS`,
			"RowSecurity", status.InProgressStatus,
		},
		"undeclared pooler": {
			databaseProblem(problem.PoolingMismatch), v1beta1.ConditionDatabaseReachable,
			"PoolingMismatch",
			`the connection uses a pooler in transaction mode: set spec.database.pooling to Transaction, or bypass the pooler in Secret "orders-db-app" with key "uri"; ` +
				"relays stay stopped until the URI changes or they restart",
			"PoolingMismatch", status.FailedStatus,
		},
		"unreachable broker": {
			brokerProblem(problem.Unreachable), v1beta1.ConditionBrokerReachable,
			"BrokerUnreachable",
			"no connection to kafka:9092: check that the brokers are running; the relays' logs name the step that failed",
			conditions.ReasonRelaysRunning, status.CurrentStatus,
		},
		"missing topic": {
			brokerProblem(problem.TopicMissing), v1beta1.ConditionBrokerReachable,
			"TopicMissing", `the broker does not have topic "orders.events": create it, or correct spec.topic`,
			"TopicMissing", status.InProgressStatus,
		},
		"forbidden topic": {
			brokerProblem(problem.TopicForbidden), v1beta1.ConditionBrokerReachable,
			"TopicForbidden", `the broker does not allow writing to topic "orders.events": grant Write and Describe on it`,
			"TopicForbidden", status.InProgressStatus,
		},
	}, "Secret or key is missing", "unreachable database", "missing columns", "undeclared pooler", "missing topic") {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			o := f.outbox()
			f.create(o)
			pod := f.pod(o, tc.change)
			f.startOperator()
			f.markDeployed(1)
			message, _, _ := strings.Cut(f.waitFor(tc.condition, metav1.ConditionFalse, tc.reason).Message, "; this prints")
			require.Equal(t, tc.message, message)
			value := metav1.ConditionFalse
			if tc.ready == conditions.ReasonRelaysRunning {
				value = metav1.ConditionTrue
			}
			f.waitFor(v1beta1.ConditionReady, value, tc.ready)
			require.Equal(t, tc.state, f.kstatus())
			require.Equal(t, 1, f.countEvents(tc.reason))

			f.setReport(o, pod, noProblem)
			f.wait("recovered", func(o *v1beta1.OutboxRelay) bool {
				return meta.IsStatusConditionTrue(o.Status.Conditions, tc.condition) &&
					meta.IsStatusConditionTrue(o.Status.Conditions, v1beta1.ConditionReady)
			})
			require.Equal(t, status.CurrentStatus, f.kstatus())
		})
	}
}

func TestBrokerIsReachableWithPerRowTopics(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox(func(o *v1beta1.OutboxRelay) {
		o.Spec.Topic, o.Spec.Mapping.Preset = "", v1beta1.PresetDebezium
	})
	f.create(o)
	f.pod(o, noProblem)
	f.startOperator()
	f.markDeployed(1)
	reachable := f.waitFor(v1beta1.ConditionBrokerReachable, metav1.ConditionTrue, conditions.ReasonReachable)
	require.Equal(t, "the relays can publish to the topics named in the rows", reachable.Message)
}

func TestReadyNamesOutageAtStartup(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	o := f.outbox()
	f.create(o)
	f.pod(o, databaseProblem(problem.Unreachable))
	f.startOperator()
	f.markDeployed(0)
	f.waitFor(v1beta1.ConditionReady, metav1.ConditionFalse, "DatabaseUnreachable")
}
