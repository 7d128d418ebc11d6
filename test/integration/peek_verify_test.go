//go:build verify

//verify:check publishing/relays

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTableWhoseSequenceIsUnreadableIsPolled(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	f.exec("DROP TRIGGER relayfleet_wake ON outbox; REVOKE ALL ON SEQUENCE outbox_id_seq FROM " + f.Role)
	l := f.startCountingLooks()
	for range 3 {
		f.commit()
	}
	require.Empty(t, f.requireDelivered().Duplicates)
	require.Zero(t, l.peeks.Load())
}
