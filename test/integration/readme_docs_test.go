package integration

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// inClone runs a block in the root of the repository. programs is Go's bin folder.
func (l *laptop) inClone(programs, code string) *program {
	l.t.Helper()
	code = strings.NewReplacer("localhost:9092", broker.Addresses()[0], "orders", l.topic).Replace(code)
	return l.start([]string{
		"DATABASE_URL=" + l.url, "GOBIN=" + programs, "PATH=" + programs + ":" + os.Getenv("PATH"), "RELAYFLEET_LISTEN=", "RELAYFLEET_METRICS_LISTEN=",
	}, "bash", "-ec", "cd ../..\n"+code)
}

// requireJournal shows that the relay has run with delivery ExactlyOnce.
func (l *laptop) requireJournal() {
	l.t.Helper()
	require.NotEqual(l.t, "0", l.value("SELECT count(*) FROM relayfleet.relayfleet_journal"))
}

func TestReadmeRowIsPublished(t *testing.T) {
	t.Parallel()
	l := newLaptop(t)
	l.relay("--create", "--drain").requireExit(0)
	l.exec(guideBlock(t, "readme/insert"))
	l.relay("--drain").requireExit(0)
	l.inClone(t.TempDir(), "kcat -C -b localhost:9092 -t orders -c 1").requireExit(0, `{"paid": true}`)
}

func TestDrainByVariablesPublishesAnEvent(t *testing.T) {
	t.Parallel()
	l := newLaptop(t)
	// The record must have the very bytes of the INSERT, whatever they escape.
	const payload = `{"note": "say \"hi\"\n", "path": "C:\\new\\table", "city": "Z\u00fcrich"}`
	l.inClone(filepath.Dir(binary), `
export RELAYFLEET_DATABASE_URL="$DATABASE_URL" RELAYFLEET_BROKERS=localhost:9092 RELAYFLEET_TOPIC=orders RELAYFLEET_DELIVERY=ExactlyOnce
relayfleet relay --create --drain
psql "$DATABASE_URL" <<'SQL'
INSERT INTO outbox (key, payload) VALUES ('order-7', '`+payload+`');
SQL
relayfleet relay --drain
kcat -C -b localhost:9092 -t orders -e`).requireExit(0, "\n"+payload+"\n")
	l.requireJournal()
}
