package sqlstore

import (
	"context"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestRowLimitFallsAfterTimeoutsAndRisesAfterQuickWrites(t *testing.T) {
	var limit RowLimit
	after := func(rows int, took time.Duration, err error) int {
		limit.Update(rows, time.Now().Add(-took), err)
		return limit.Of(100)
	}
	require.Equal(t, 100, after(100, 0, io.EOF))
	require.Equal(t, 5, after(40, 0, context.DeadlineExceeded))
	require.Equal(t, 1, after(5, 0, context.DeadlineExceeded))
	require.Equal(t, 1, after(1, quickWrite, nil))
	require.Equal(t, 2, after(1, 0, nil))
	require.Equal(t, 2, after(1, 0, nil), "a smaller write says nothing about the limit")
}
