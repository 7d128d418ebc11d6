package sqlstore

import (
	"context"
	"io"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/job"
)

func TestRowLimitFallsAfterTimeoutsAndRisesAfterQuickWrites(t *testing.T) {
	var limit RowLimit
	after := func(rows int, took time.Duration, err error) int {
		limit.Update(rows, time.Now().Add(-took), err)
		return limit.Of(100)
	}
	require.Equal(t, 100, after(100, 0, io.EOF))
	require.Equal(t, 100, after(100, 0, &pgconn.PgError{Code: "53100"}), "a full disk says nothing about the size")
	require.Equal(t, 5, after(40, 0, context.DeadlineExceeded))
	require.Equal(t, 1, after(5, 0, context.DeadlineExceeded))
	require.Equal(t, 1, after(1, job.QuickWrite, nil))
	require.Equal(t, 2, after(1, 0, nil))
	require.Equal(t, 2, after(1, 0, nil), "a smaller write says nothing about the limit")
}
