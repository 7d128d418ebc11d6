package outboxrelay

import (
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

func TestStaleCacheDoesNotRevertStatus(t *testing.T) {
	t.Parallel()
	written := baseStatus()
	state := &relayState{status: &written, statusVersion: "1005"}
	stale := &v1beta1.OutboxRelay{ObjectMeta: metav1.ObjectMeta{ResourceVersion: "998"}}
	require.Equal(t, written, state.newestStatus(stale))
	newer := &v1beta1.OutboxRelay{ObjectMeta: metav1.ObjectMeta{ResourceVersion: "1006"}}
	require.Equal(t, newer.Status, state.newestStatus(newer))
}
