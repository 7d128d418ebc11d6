package suggest

import (
	"fmt"
	"regexp"

	"github.com/relayfleet/relayfleet/relay/schema/ddl"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// These texts explain, in the suggested YAML, the columns that both ways of claiming have.
const (
	whyAttempts = "Relays count attempts here."
	whyDue      = "When a refused event is tried again."
	whyError    = "Why an event was refused."
	whyCreated  = "When the row was inserted."
	whyFailed   = "When an event was given up. With ordering, a FAILED event blocks later ones."
)

// guessClaims chooses the way of claiming, and maps the columns that relays write.
func (g *guesser) guessClaims(s state, id *Column) {
	preset, why := settings.PresetQueue, "The table has no status, so it is claimed by shard."
	if s.inRows() {
		preset, why = settings.PresetRelayfleet, "Claims in rows, which keep a status up to date and wait for a due time."
		if g.preset != "" {
			preset, why = g.preset, "The table fits this preset, which claims in rows. Only the columns that differ from it are listed."
		}
		if s.status != nil && !s.delays {
			why += " For ExactlyOnce or ordering.mode Table, see docs/guides/existing-tables-recipes.md#a-table-with-a-status-column"
		}
		g.guessRowClaims(s)
	} else {
		g.guessShardClaims(s)
		g.guessSequence(id)
		g.mapOrAdd("lastError", g.pickLastError(), "last_error", whyError)
	}
	if g.isDebezium() {
		preset = settings.PresetDebezium
		why = "The columns of Debezium's outbox event router. Records are the router's, in topic outbox.event.<aggregatetype>."
		if !s.inRows() {
			g.add(columnEntry("status", "", "The table has none, so it is claimed by shard."))
		}
	}
	g.add(Entry{Key: "mapping.preset", Value: string(preset), Why: why})
}

func (g *guesser) pickLastError() *Column {
	return g.pick(errorNames, serves("last_error"), (*Column).startsNull)
}

// guessShardClaims maps the columns that claims by shard write. It leaves the application's counter
// and retry time alone: relays would write NULL and infinity there.
func (g *guesser) guessShardClaims(s state) {
	var attempts, due *Column
	if g.hasQueueColumns() {
		attempts, due = g.take([]*Column{g.table.column("attempts")}), s.due
	}
	g.mapOrAdd("createdAt", s.created, "created_at", whyCreated)
	g.mapOrAdd("attempts", attempts, "attempts", whyAttempts)
	g.mapDue(s, due)
	g.mapOrAdd("failedAt", g.pick(failedNames, (*Column).isTime, (*Column).startsNull), "failed_at", whyFailed)
	g.guessMark(s)
}

// hasQueueColumns recognises a table that was made or extended for claims by shard.
func (g *guesser) hasQueueColumns() bool {
	m := settings.PresetQueue.Mapping()
	return all([]string{m.Attempts, m.NextAttemptAt, m.FailedAt, m.LastError, m.SentAt}, func(name string) bool {
		c := g.table.column(name)
		return c != nil && c.startsNull()
	})
}

// mapDue maps the column nextAttemptAt. If the application postpones events by a due time that
// relays cannot use, it asks the user before it lets relays ignore that time.
func (g *guesser) mapDue(s state, usable *Column) {
	const own = "next_attempt_at"
	if usable != nil && s.delays {
		g.mapDelay(usable)
		return
	}
	if usable != nil || !s.delays {
		g.mapOrAdd("nextAttemptAt", usable, own, whyDue)
		return
	}
	problem := fmt.Sprintf("%s looks like a due time. "+
		"Relays can wait for it only if it has a value in every row, as has the column that marks published rows.", scalar(s.due.Name))
	if len(s.due.values()) == 0 || g.own(own) != nil {
		g.note("%s They publish at once.", problem)
		g.mapOrAdd("nextAttemptAt", nil, own, whyDue)
		return
	}
	question := fmt.Sprintf("%s Make them NOT NULL, have every INSERT fill them, and suggest again. "+
		"Or write %s%s to publish every event at once.", problem, ownPrefix, own)
	g.askColumn("nextAttemptAt", ownPrefix+own, question)
}

func (g *guesser) guessRowClaims(s state) {
	// Use an "in progress" status only if the table already has a lease column. Otherwise the
	// application may not expect that status.
	lease := g.pick(leaseNames, (*Column).isTime, (*Column).startsNull)
	var generation, due, failedAt *Column
	if lease != nil {
		generation = g.pick(words("generation"), serves("generation"))
	}
	if s.hasDueInEveryRow() {
		due = s.due
	}
	statuses := g.guessStatus(s, lease != nil)
	if statuses.failed != "" {
		failedAt = g.pick(failedNames, (*Column).isTime, (*Column).startsNull)
	}
	// A CHECK on the counter, such as a maximum, could refuse a claim.
	attempts := g.pick(attemptNames, serves("attempts"), func(c *Column) bool { return !c.Checked || lease != nil })
	// A table that follows the protocol of preset Lab needs no new column.
	mapOptional := g.mapOrAdd
	hasLabStatuses := statuses.inProgress != "" && statuses.failed == ""
	if g.preset == settings.PresetLab && generation != nil && hasLabStatuses {
		mapOptional = g.mapIfPresent
	}
	g.mapOrOmit("createdAt", s.created, whyCreated)
	g.mapOrOmit("generation", generation, "Relays count claims here.")
	mapOptional("claimToken", g.pick(tokenNames, serves("claim_token"), (*Column).startsNull), "claim_token", "Marks a claimed row.")
	g.mapOrAdd("leaseUntil", lease, "lease_until", "When a claim ends.")
	mapOptional("attempts", attempts, "attempts", whyAttempts)
	mapOptional("lastError", g.pickLastError(), "last_error", whyError)
	g.mapDue(s, due)
	hasStatusAndOnlySentFlag := s.status != nil && s.sentTime == nil && s.flag != nil
	if hasStatusAndOnlySentFlag {
		g.mapColumn("sentAt", s.flag, "Relays set it together with the status.")
	} else {
		g.mapOrOmit("sentAt", s.sentTime, "Relays write the time of publication here.")
		if s.sentTime != nil { // Relays would overwrite a time that the application fills.
			g.alternatives[s.sentTime] = where(s.rivals, (*Column).isTime)
		}
	}
	g.mapOrOmit("failedAt", failedAt, whyFailed)
}

func (g *guesser) guessRowOrdering(s state, id *Column, keyed bool) {
	switch {
	case keyed && !s.delays:
		g.add(Entry{
			Key:   "ordering.mode",
			Value: string(settings.OrderKey),
			Why:   "The events of a key keep their order. A failed one blocks the later ones.",
		})
		g.guessSequence(id)
	case keyed:
		why := "The events of a key can overtake each other. With Key they keep their order, but a postponed one blocks the later ones."
		if !id.Rising {
			why += " Key also needs a rising number in mapping.columns.sequence, such as " + ownPrefix + "seq, which schema apply adds."
		}
		g.add(Entry{Key: "ordering.mode", Value: string(settings.OrderNone), Why: why})
		fallthrough
	default:
		if g.isDebezium() {
			g.guessSequence(id)
		}
	}
}

// suggestRetention always keeps rows, because a table does not show who deletes them.
func (g *guesser) suggestRetention() {
	const why = "Published rows stay, so the table grows forever unless a job of yours deletes them. " +
		"If the old publisher did that, write Delete. With sentSeconds, that deletes the old published rows too."
	g.add(Entry{Key: "retention.policy", Value: string(settings.RetentionKeep), Why: why})
}

var (
	// localNow matches defaults such as now(), which store the session's local time in a timestamp
	// without time zone.
	localNow = regexp.MustCompile(`^(?:(?:now|(?:clock|statement|transaction)_timestamp)\(\)|` +
		`(?:CURRENT_TIMESTAMP|LOCALTIMESTAMP)(?:\(\d\))?)$`)
	utcZone = regexp.MustCompile(`(?i)^(?:etc/)?(?:utc|uct|gmt|universal|zulu)?0?$`)
)

// mapDelay maps the column by which the application postpones events. If its default is local time,
// the user must change that first, or every event would be late or early by the zone's offset.
func (g *guesser) mapDelay(c *Column) {
	g.mapColumn("nextAttemptAt", c, "Looks like a due time. Relays send nothing before it, and move it for a retry.")
	defaultsToLocalTime := c.Type == "timestamp without time zone" && localNow.MatchString(c.Default)
	if !defaultsToLocalTime || utcZone.MatchString(g.table.Zone) {
		return
	}
	e := &g.Entries[len(g.Entries)-1]
	e.Kind = Prerequisite
	e.Why = fmt.Sprintf("The due time %s has no zone and is taken as UTC, but its default is local time, and the database is in %s. "+
		"Events would be off by that offset. The application must write UTC there too.", scalar(c.Name), g.table.Zone)
	e.SQL = []string{ddl.WithLockTimeout("ALTER TABLE %s ALTER %s SET DEFAULT (now() AT TIME ZONE 'UTC');", g.table.SQL(), c.sql())}
}
