//go:build verify

//verify:check publishing/packages

package schema_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// On two idle cores, about one plain read of last_value in a thousand is too high at this rate.
func TestSequencePositionNeverFallsBesideWriters(t *testing.T) {
	d := database.New(t)
	const forSomeSeconds = "WHILE clock_timestamp() < statement_timestamp() + interval '8 s' LOOP "
	database.Exec(t, d.Owner, `CREATE FUNCTION count_falls(OUT falls int) LANGUAGE plpgsql AS $$
		DECLARE previous int8; current int8;
		BEGIN
			falls := 0;
			`+forSomeSeconds+`
				current := (`+strings.TrimRight(positionQuery(d, "outbox_id_seq"), ";\n")+`);
				IF current < previous THEN falls := falls + 1; END IF;
				previous := current;
			END LOOP;
		END $$`)
	var writing errgroup.Group
	writer := d.Connect(t, database.Owner)
	writing.Go(func() error {
		_, err := writer.Exec(t.Context(), "DO $$ BEGIN "+forSomeSeconds+"PERFORM nextval('outbox_id_seq'); END LOOP; END $$")
		return err
	})
	falls := database.Query[int](t, d.Owner, "SELECT count_falls()")
	require.NoError(t, writing.Wait())
	require.Zero(t, falls)
}
