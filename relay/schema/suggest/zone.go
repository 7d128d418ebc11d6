package suggest

import (
	"fmt"
	"regexp"
)

var (
	// localNow is a default that gives a column without a zone the local time of the inserting session.
	localNow = regexp.MustCompile(`^(?:(?:now|(?:clock|statement|transaction)_timestamp)\(\)|(?:CURRENT_TIMESTAMP|LOCALTIMESTAMP)(?:\(\d\))?)$`)
	utcZone  = regexp.MustCompile(`(?i)^(?:etc/)?(?:utc|uct|gmt|universal|zulu)?0?$`)
)

// mapDelay maps a due time of the application. In local time, every event would be late or early by the zone's offset.
func (g *guesser) mapDelay(c *Column) {
	g.mapColumn("nextAttemptAt", c, "Looks like a due time. Relays send nothing before it, and move it for a retry.")
	if c.Type != "timestamp without time zone" || !localNow.MatchString(c.Default) || utcZone.MatchString(g.table.Zone) {
		return
	}
	e := &g.Entries[len(g.Entries)-1]
	e.Kind = Prerequisite
	e.Why = fmt.Sprintf("The due time %s has no zone and is taken as UTC, but its default is local time, and the database is in %s. "+
		"Events would be off by that offset. The application must write UTC there too.", scalar(c.Name), g.table.Zone)
	e.SQL = []string{fmt.Sprintf("ALTER TABLE %s ALTER %s SET DEFAULT (now() AT TIME ZONE 'UTC');", g.table.SQL(), c.sql())}
}
