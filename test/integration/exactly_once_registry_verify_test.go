//go:build verify

//verify:check exactly_once/journal

package integration

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/relayfleet/relayfleet/relay/problem"
)

func TestExactlyOnceRepeatWaitsForItsSchema(t *testing.T) {
	t.Parallel()
	f, fake, subject := leaveEntryWithRegistry(t)
	fake.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		isDown := strings.HasPrefix(r.URL.Path, "/subjects/"+subject+"/")
		if isDown {
			w.WriteHeader(http.StatusInternalServerError)
		}
		return isDown
	})
	r := f.start()
	r.awaitRegistry(problem.SubjectUnavailable)
	const entry = "SELECT failed_repeats, generation FROM relayfleet_journal WHERE entry IS NOT NULL"
	var failedRepeats, first, last int
	require.NoError(t, f.Owner.QueryRow(t.Context(), entry).Scan(nil, &first))
	time.Sleep(2500 * time.Millisecond)
	require.NoError(t, f.Owner.QueryRow(t.Context(), entry).Scan(&failedRepeats, &last))
	require.LessOrEqual(t, failedRepeats, 1, "waiting must not lead to giving up")
	require.Less(t, last-first, 20, "repeats must pause")
	fake.SeedSchema(subject, 2, 2, sr.Schema{Schema: `{"type": "string", "doc": "another id"}`})
	fake.ClearInterceptors()
	f.awaitDrained()
	f.exec(`INSERT INTO outbox (key, payload) VALUES ('a', '"3"')`)
	f.awaitDrained()
	require.Equal(t, []string{"00000000010231", "00000000010232", "00000000020233"}, valuesOf(f.records(3)["a"]))
	_, inDoubt := f.loggedInDoubt()
	require.Zero(t, inDoubt)
}

func TestExactlyOnceCountsARepeatThatNoLongerFits(t *testing.T) {
	t.Parallel()
	f, fake, subject := leaveEntryWithRegistry(t)
	fake.SeedSchema(subject, 2, 2, sr.Schema{Schema: `"int"`})
	client, err := sr.NewClient(sr.URLs(fake.URL()))
	require.NoError(t, err)
	require.NoError(t, client.DeleteSchema(t.Context(), subject, 1, sr.SoftDelete))
	f.start()
	f.awaitCount(2, "status = 'FAILED'")
	f.exec(`INSERT INTO outbox (key, payload) VALUES ('b', '"3"')`)
	f.awaitDrained()
	require.Equal(t, []string{"00000000010231", "00000000010232"}, valuesOf(f.records(3)["a"]))
	require.True(t, f.becomesTrue("SELECT sum(in_doubt) = 2 FROM relayfleet_journal", 0))
}
