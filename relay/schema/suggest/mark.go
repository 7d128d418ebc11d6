package suggest

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/relayfleet/relayfleet/relay/schema/ddl"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

// These phrases tell the user how to decide about existing rows. Spec rewords them.
const (
	choosePublish       = "give schema apply --existing-rows publish"
	choosePublishOrSkip = choosePublish + " or --existing-rows skip"
)

// guessMark maps the column that tells published rows from waiting ones, for claims by shard.
func (g *guesser) guessMark(s state) {
	if s.mark == nil {
		g.guessWithoutMark(s)
		return
	}
	name, isWaiting := scalar(s.mark.Name), func(row int) bool { return !s.mark.isSet(row) }
	isSetInEveryRow := len(s.mark.Sample) > 0 && !s.mark.hasNull()
	switch {
	case s.mark.isTime() && s.mark.hasAge(func(seconds float64) bool { return seconds > g.zeroTimeAge() }):
		g.askColumn("sentAt", s.mark.Name, fmt.Sprintf("Some rows have a zero time in %s, as Go and .NET write for no time. "+
			"Relays take every time for published, so those events would be lost. "+
			"Let the application write NULL, run this and suggest again. "+
			"Replace YOUR CONDITION with true if none of those rows has been sent, or else with one that holds for the unsent ones.", name),
			fmt.Sprintf("UPDATE %s SET %s = NULL WHERE %[2]s < '1971-01-01' AND (YOUR CONDITION);", g.table.SQL(), s.mark.sql()))
	case len(s.rivals) > 0:
		g.askColumn("sentAt", s.mark.Name, fmt.Sprintf("Which column marks a published row: %s? "+
			"Relays publish only the rows without the mark, so it must not be one that the application fills.",
			columnList(append([]*Column{s.mark}, s.rivals...))))
	case s.created == nil && s.mark == s.sentTime && isSetInEveryRow:
		g.askColumn("sentAt", s.mark.Name, fmt.Sprintf("Every sampled row has a time in %s, "+
			"and no other column looks like the time of the insert. "+
			"Write %[1]s if it is NULL until a row is published, and %ssent_at if the application sets it with the insert.",
			name, ownPrefix))
	case !s.mark.isOwn() && g.looksUnused(s, isWaiting):
		g.askColumn("sentAt", s.mark.Name, fmt.Sprintf("%s To go on, write %s, and %s.", unusedMark, name, choosePublishOrSkip))
	case g.looksLikeClaim(s):
		g.askColumn("sentAt", s.mark.Name, fmt.Sprintf(claimMark+" Write %[1]s if these rows are published. "+
			"Otherwise write %ssent_at, and %s.", name, ownPrefix, choosePublish))
	case !s.mark.isOwn() && g.predatesMark(s, isWaiting, s.mark.isSet):
		g.askColumn("sentAt", s.mark.Name, fmt.Sprintf("%s If so, set %s in them first. To go on, write %[2]s.", lateMark, name))
	default:
		g.mapColumn("sentAt", s.mark, "Marks a published row. Relays publish every row without it, and set it."+g.waiting(isWaiting))
	}
}

// zeroTimeAge returns the seconds since the end of 1970. An older timestamp is taken as a
// placeholder for "not set", such as Go's zero time.
func (g *guesser) zeroTimeAge() float64 {
	return g.table.ReadAt.Sub(time.Date(1971, time.January, 1, 0, 0, 0, 0, time.UTC)).Seconds()
}

// possibleMarks are columns without a role that could say that a row is published.
func (g *guesser) possibleMarks() []*Column {
	return g.free(func(c *Column) bool {
		if g.isNamed(markNames)(c) {
			return true
		}
		hasMarkType := c.isBoolean() || (c.isTime() && !c.NotNull)
		return hasMarkType && !g.isNamed(housekeepingNames)(c) && !g.isNamed(failedNames)(c)
	})
}

func (g *guesser) guessWithoutMark(s state) {
	const own = ownPrefix + "sent_at"
	const answer = "write " + own + ", and " + choosePublishOrSkip + "."
	possible := where(g.possibleMarks(), func(c *Column) bool { return len(c.values()) > 0 })
	unusable := slices.IndexFunc(possible, func(c *Column) bool { return !serves("sent_at")(c) && c.startsNull() })
	hasHistory := s.created == nil || g.hasOldRow(s)
	switch {
	case unusable >= 0:
		c := possible[unusable]
		g.askColumn("sentAt", own, fmt.Sprintf("%s seems to mark published rows, but a mark must be a boolean or a timestamp. "+
			"Stop the old publisher, run this and suggest again. %s Mind that a waiting row may have 0 or '' in place of NULL.",
			scalar(c.Name), fillInCondition), g.addMarkSQL("sent_at", "timestamptz", "now()")...)
	case len(possible) > 0:
		g.askColumn("sentAt", own, fmt.Sprintf("Does one of these mark a published row: %s? Write its name. If none does, %s",
			columnList(possible), answer))
	case g.table.sampledRows() > 0 && hasHistory:
		g.askColumn("sentAt", own, "No column says which rows are published, and the table has rows that may be history. To go on, "+answer)
	default:
		g.mapOrAdd("sentAt", nil, "sent_at", "No column marks published rows, so relays publish every row and mark it here."+
			g.waiting(func(int) bool { return true }))
	}
}

// fillInCondition explains the placeholder of addMarkSQL.
const fillInCondition = "Replace YOUR CONDITION with one that holds only for the rows that have been sent, or with false if there are none."

// addMarkSQL returns two transactions that add the column relay_<ownName>, and give it the value in
// the rows that the user names as sent. The application can write during the UPDATE. The column
// gets its name last, so that the next suggestion never maps it unfilled.
func (g *guesser) addMarkSQL(ownName, definition, value string) []string {
	table, interim := g.table.SQL(), facts.InterimPrefix+ownName
	return []string{
		ddl.WithLockTimeout("ALTER TABLE %s ADD IF NOT EXISTS %s %s;", table, interim, definition),
		ddl.WithLockTimeout("UPDATE %s SET %s = %s WHERE (YOUR CONDITION); ALTER TABLE %[1]s RENAME %[2]s TO %[4]s;",
			table, interim, value, ownPrefix+ownName),
	}
}

// historyAge is the age from which a row may have been published long ago, instead of still
// waiting.
const historyAge = time.Hour

const unusedMark = "No sampled row is marked as published, although some are old. " +
	"If the old publisher marked nothing, as readers of the WAL do, they would be published again."

// looksUnused reports whether nothing seems to mark published rows: all sampled rows wait, although
// some are old.
func (g *guesser) looksUnused(s state, isWaiting func(row int) bool) bool {
	return !g.anyRow(func(row int) bool { return !isWaiting(row) }) && g.hasOldRow(s)
}

const (
	claimMark = "Only a few rows have a time in %s, and all of those are recent. " +
		"It may mean that a reader has claimed the row, and deletes it once it is sent."
	lateMark = "Only recent rows are marked as published, so relays would publish the oldest ones. " +
		"Were those published before the mark came into use?"
)

// looksLikeClaim reports whether the mark may stand for a row in flight. A young table also has
// only recent marks, so they must be few, and have a vague name or a queue's due time beside them.
func (g *guesser) looksLikeClaim(s state) bool {
	if s.mark == nil || s.mark != s.sentTime || s.mark.hasAge(func(seconds float64) bool { return seconds > historyAge.Seconds() }) {
		return false
	}
	marked, rows, isVague := len(s.mark.values()), g.table.sampledRows(), !g.isNamed(plainMarkNames)(s.mark)
	if isVague && s.delays {
		return marked > 0 && marked <= (rows+1)/2
	}
	return marked > 0 && marked <= rows/4 && (isVague || s.delays)
}

// predatesMark reports whether a waiting row is clearly older than every published one: by
// historyAge, or by ten numbers in a table without times. A row that was given up does not count.
func (g *guesser) predatesMark(s state, isWaiting, isPublished func(row int) bool) bool {
	clock, unit := s.created, historyAge.Seconds()
	if s.delays && s.hasDueInEveryRow() {
		clock = s.due
	}
	if rising := where(g.table.Columns, func(c *Column) bool { return c.Rising && !c.isOwn() }); clock == nil && len(rising) > 0 {
		clock, unit = rising[0], -10 // Older rows have lower numbers.
	}
	failures := where(where(g.table.Columns, (*Column).isTime), g.isNamed(failedNames))
	ages := func(test func(row int) bool) (found []float64) {
		for row := range g.table.sampledRows() {
			isDated := clock != nil && clock.isSet(row)
			if isDated && test(row) && all(failures, func(c *Column) bool { return !c.isSet(row) }) {
				age, _ := strconv.ParseFloat(*clock.Sample[row], 64) // The sample holds numbers.
				found = append(found, age/unit)
			}
		}
		return found
	}
	waiting, published := ages(isWaiting), ages(isPublished)
	return len(waiting) > 0 && len(published) > 0 && slices.Max(waiting) > slices.Max(published)+1
}

// hasOldRow reports whether a sampled row is older than historyAge. It also reads a time of insert
// that is stored as seconds or milliseconds since 1970.
func (g *guesser) hasOldRow(s state) bool {
	if s.created != nil {
		return s.created.hasAge(func(seconds float64) bool { return seconds > historyAge.Seconds() })
	}
	const leastMilliseconds = 1e11 // As seconds, it would be the year 5138.
	found := g.candidates(createdNames, (*Column).isInteger)
	return len(found) > 0 && slices.ContainsFunc(found[0].values(), func(v string) bool {
		n, _ := strconv.ParseInt(v, 10, 64) // The column holds integers.
		if n >= leastMilliseconds {
			n /= 1000
		}
		return g.table.ReadAt.Sub(time.Unix(n, 0)) > historyAge
	})
}

// waiting says how many sampled rows relays would publish.
func (g *guesser) waiting(test func(row int) bool) string {
	count := 0
	for row := range g.table.sampledRows() {
		if test(row) {
			count++
		}
	}
	if count == 0 {
		return ""
	}
	noun := "rows"
	if g.table.sampledRows() == 1 {
		noun = "row"
	}
	return fmt.Sprintf(" %d of %d sampled %s would be published.", count, g.table.sampledRows(), noun)
}
