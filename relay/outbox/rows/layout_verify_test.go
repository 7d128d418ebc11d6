//go:build verify

//verify:check publishing/packages

package rows_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestStoreWithNestedDomains(t *testing.T) {
	t.Parallel()
	d := orderedTable{open(t, "Relayfleet", plainTable), orders["halting"]}
	database.Exec(t, d.Owner, `CREATE TYPE "State" AS ENUM ('READY', 'INPROGRESS', 'SENT', 'FAILED');
		CREATE DOMAIN stage AS "State"; CREATE DOMAIN progress AS stage;
		CREATE DOMAIN word AS varchar(300); CREATE DOMAIN remark AS word;
		CREATE DOMAIN bytes AS bytea; CREATE DOMAIN body AS bytes;
		DROP INDEX outbox_queue, outbox_suspects, outbox_failed;
		ALTER TABLE outbox ALTER status DROP DEFAULT, ALTER status TYPE progress USING status::"State", ALTER status SET DEFAULT 'READY',
			ALTER key TYPE remark, ALTER last_error TYPE remark, ALTER payload TYPE body`)
	require.EqualValues(t, 300, shape(t, d.Database)["last_error"].Length)
	require.Empty(t, d.apply(t))
	d.dropChecks(t)
	d.exercise(t)
}
