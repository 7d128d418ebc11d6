//go:build verify

//verify:check manual/examples

package tables

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

const gormModule = `module writer

require (
	gorm.io/driver/postgres v1.6.3
	gorm.io/gorm v1.31.2
)
`

const gormWriter = `package main

import (
	"os"

	"gorm.io/driver/postgres"
	"gorm.io/gorm"
)

type Event struct {
	ID, AggregateID, Payload string
	%s
}

func main() {
	db, err := gorm.Open(postgres.Open(os.Args[1]))
	if err == nil {
		err = db.AutoMigrate(&Event{})
	}
	if err == nil {
		err = db.Create([]Event{{ID: "b", AggregateID: "k", Payload: "1"}, {ID: "a", AggregateID: "k", Payload: "2"}}).Error
	}
	if err != nil {
		panic(err)
	}
}
`

func TestGORMLeavesDeclaredColumnsAlone(t *testing.T) {
	buildProgram(t)
	u := newUser(t)
	u.sql("CREATE TABLE events (id text PRIMARY KEY, aggregate_id text, payload text, published_at timestamptz)")
	u.suggest("--table", "events", "--topic", "orders")
	u.run(`relayfleet schema apply --config relay.yaml --database-url "$DATABASE_URL"`)
	writeWith := func(fields string) (numbers string) {
		u.sql("TRUNCATE events")
		for name, text := range map[string]string{"go.mod": gormModule, "main.go": fmt.Sprintf(gormWriter, fields)} {
			require.NoError(t, os.WriteFile(filepath.Join(u.dir, name), []byte(text), 0o600))
		}
		writer := exec.CommandContext(t.Context(), "go", "run", "-mod=mod", ".", u.url)
		writer.Dir = u.dir
		output, err := writer.CombinedOutput()
		require.NoError(t, err, "%s", output)
		return database.Query[string](t, u.db, "SELECT string_agg(relay_seq::text, ' ' ORDER BY payload) FROM events")
	}
	const check = `relayfleet schema check --config relay.yaml --database-url "$DATABASE_URL"`

	readOnly := guideBlocks(t)("existing-tables/gorm")
	require.Equal(t, "1 2", writeWith(readOnly))
	u.run(check)

	require.Equal(t, "0 0", writeWith(strings.ReplaceAll(readOnly, "->;", "")))
	said, _, err := u.try(check)
	require.Error(t, err)
	require.Contains(t, said, `the same number in column "relay_seq"`)
}
