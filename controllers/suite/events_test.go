package suite

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

func TestLongEventMessageIsTruncated(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	long := func(letter string) v1beta1.KeyReference {
		return v1beta1.KeyReference{Name: strings.Repeat(letter, 253), Key: strings.Repeat(letter, 253)}
	}
	o := f.outbox(func(o *v1beta1.OutboxRelay) {
		o.Spec.Database.URIFrom.SecretKeyRef = long("a")
		o.Spec.Database.TLS.CAFrom = &v1beta1.CertificateSource{SecretKeyRef: new(long("b"))}
	})
	f.create(o)
	f.pod(o, func(r *report.Report) { r.Database = report.Health{Code: problem.CredentialsMissing} })
	f.startOperator()
	condition := f.waitFor(v1beta1.ConditionDatabaseReachable, metav1.ConditionFalse, "CredentialsMissing")
	require.Greater(t, len(condition.Message), 1024, "the longest event text that the API server accepts")
	require.Equal(t, 1, f.countEvents("CredentialsMissing"))
}
