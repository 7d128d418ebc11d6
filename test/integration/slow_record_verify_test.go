//go:build verify

//verify:check publishing/relays

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// The write takes longer than a running relay with this lease allows for it.
func TestShortRunRecordsThatItHasPublishedOnASlowDatabase(t *testing.T) {
	t.Parallel()
	f := newProtectedFleet(t)
	f.applySchema()
	f.exec(`CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM pg_sleep(1.5); RETURN NEW; END $$;
		CREATE TRIGGER slow BEFORE UPDATE ON relayfleet_destination FOR EACH ROW WHEN (NEW.has_published) EXECUTE FUNCTION slow()`)
	f.requireDrains()
	require.True(t, f.becomesTrue("SELECT has_published FROM relayfleet_destination", 0))
}
