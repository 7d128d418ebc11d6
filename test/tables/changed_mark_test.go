package tables

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

const (
	markedBySentAt = keepRows
	markedByDoneAt = keepRows + "\nmapping: {columns: {sentAt: done_at}}"
	republishAll   = `relayfleet failed replay --config relay.yaml --republish --until "$(date -u +%FT%T.%NZ)" --reason test --requested-by test --execute`
)

// renameIndexes renames the indexes that match a pattern.
func (u *user) renameIndexes(from, to string) {
	u.sql(database.Query[string](u.t, u.db, `SELECT string_agg(format('ALTER INDEX %I RENAME TO %I;', indexname,
		regexp_replace(indexname, '`+from+`', '`+to+`')), ' ') FROM pg_indexes WHERE tablename = 'outbox' AND indexname ~ '`+from+`'`))
}

const ourIndexes = `^outbox_(shards|due|delayed|halted|failed)$`

// changeMarkAsEarlierBuildsDid leaves the indexes of sent_at beside those of done_at.
func (u *user) changeMarkAsEarlierBuildsDid() {
	u.sql("ALTER TABLE outbox ADD done_at timestamptz; UPDATE outbox SET done_at = sent_at")
	u.configure(markedByDoneAt)
	u.sql(database.Query[string](u.t, u.db, `SELECT string_agg(replace(replace(indexdef, indexname, indexname || 1), 'sent_at', 'done_at'), ';')
		FROM pg_indexes WHERE indexname ~ $1`, ourIndexes))
}

func (u *user) publish(payload, command string) (log string) {
	u.sql("INSERT INTO outbox (payload) VALUES ('" + payload + "')")
	_, log = u.run(command)
	return log
}

// requireTwoMappingsWork takes a table that has the indexes of both marks, and the later settings.
func requireTwoMappingsWork(u *user) {
	applied, _ := u.run(apply)
	require.NotContains(u.t, applied, "DROP INDEX", "the indexes of the earlier mark are evidence")
	require.NotContains(u.t, u.publish("later", drain), "mark")
	u.run(republishAll)
	u.run(apply)
	u.run(drain)
	require.Equal(u.t, []string{"k old", "k new", "k later", "k old", "k new", "k later"}, u.records())
}

func requireChangeBackNeedsConfirming(u *user) {
	published := u.records()
	u.configure(markedBySentAt)
	for _, command := range append([]string{drain}, waysToApply...) {
		require.Regexp(u.t, `from sentAt \\?"done_at\\?" to sentAt \\?"sent_at\\?", so relays could publish rows again`, u.refused(command))
	}
	require.True(u.t, u.runSQLOfChangedMark())
	u.run(apply)
	u.publish("back", drain)
	require.Equal(u.t, append(published, "k back"), u.records())
	require.Zero(u.t, database.Query[int](u.t, u.db, "SELECT count(*) FROM pg_indexes WHERE indexdef ~ 'done_at' AND tablename = 'outbox'"))
}

func TestFleetsThatChangedTheirMarkGoOn(t *testing.T) {
	buildProgram(t)
	for name, test := range map[string]func(*user){
		"indexes of two mappings": func(u *user) {
			u.changeMarkAsEarlierBuildsDid()
			requireTwoMappingsWork(u)
			requireChangeBackNeedsConfirming(u)
		},
		"indexes of the user's making": func(u *user) {
			u.changeMarkAsEarlierBuildsDid()
			u.renameIndexes(`^outbox_(\w+)1$`, `my_\1_index`)
			requireTwoMappingsWork(u)
		},
		"indexes of a column that the application fills, once they are dropped": func(u *user) {
			u.changeMarkAsEarlierBuildsDid()
			u.configure(markedBySentAt)
			u.sql("INSERT INTO outbox (payload, done_at) VALUES ('later', now())")
			require.Contains(u.t, u.refused(check), "MarkChanged", "the row looks like one that relays have published")
			u.sql("DROP INDEX outbox_shards1, outbox_due1, outbox_delayed1, outbox_halted1, outbox_failed1")
			u.run(drain)
			require.Equal(u.t, []string{"k old", "k new", "k later"}, u.records())
		},
		"only the indexes of the earlier mark": func(u *user) {
			u.sql("ALTER TABLE outbox ADD done_at timestamptz; UPDATE outbox SET done_at = sent_at")
			u.configure(markedByDoneAt)
			u.refused(apply)
			u.publish("later", drain)
			u.publish("created", drain+" --create")
			require.Equal(u.t, []string{"k old", "k new", "k later", "k created"}, u.records())
		},
		"no indexes": func(u *user) {
			u.sql("ALTER TABLE outbox RENAME sent_at TO done_at; DROP INDEX outbox_shards, outbox_due, outbox_delayed, outbox_halted, outbox_failed")
			u.configure(markedByDoneAt)
			u.publish("later", drain)
			u.run(apply)
			require.Equal(u.t, []string{"k old", "k new", "k later"}, u.records())
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			u := newUser(t)
			u.serve(markedBySentAt, "")
			test(u)
		})
	}
}

func TestLogOfTheJobHasTheSQLThatChangesTheMark(t *testing.T) {
	buildProgram(t)
	u := newUser(t)
	u.serve(markedBySentAt, publishRows)
	u.configure(markedByDoneAt)
	for _, flags := range []string{"", publishRows, skipRows} {
		require.Contains(t, u.refused(provision+flags), `from sentAt "sent_at" to sentAt "done_at"`)
	}
	log := u.refused(provision)
	for statement := range strings.SplitAfterSeq(log[strings.LastIndex(log, "\nSET lock_timeout"):], ";\n") {
		u.sql(statement)
	}
	u.run(provision)
	u.publish("later", drain)
	require.Equal(t, []string{"k old", "k new", "k later"}, u.records())
}
