package postgres

import (
	"io"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestRefusalIsForgottenUnlessItRecurs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		db := &DB{config: Config{Log: slog.New(slog.NewTextHandler(&log, nil))}.withDefaults()}
		for range 2 {
			db.noteRefusal(io.EOF, 0)
			time.Sleep(refusalLifetime)
			require.NotNil(t, db.RecentRefusal())
		}
		time.Sleep(refusalPace.Min)
		require.Nil(t, db.RecentRefusal())
		db.noteRefusal(io.EOF, 0)
		require.Equal(t, 2, strings.Count(log.String(), "cannot open another connection"), "once for each warning")
	})
}
