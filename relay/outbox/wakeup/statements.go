package wakeup

import (
	"embed"

	"github.com/relayfleet/relayfleet/relay/postgres"
)

//go:embed sql/*.sql
var sqlFiles embed.FS

var (
	templates  = postgres.ParseTemplates(sqlFiles)
	triggerSQL = templates.Render("wake_trigger", nil)
	lockSQL    = templates.Render("wake_lock", nil)
	unlockSQL  = templates.Render("wake_unlock", nil)
	probeSQL   = templates.Render("wake_probe", nil)
)

func listenSQL(table uint32) string {
	return templates.Render("wake_listen", map[string]any{"OID": table})
}

// Statements returns every statement that this package sends.
func Statements() []postgres.Statement { return templates.All(map[string]any{"OID": "<oid>"}) }
