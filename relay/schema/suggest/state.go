package suggest

import (
	"cmp"
	"slices"
	"strings"
)

// state holds the columns in which the table records what became of a row. Each may be nil.
type state struct {
	// status is the status column. A boolean counts as one if true means that the row waits.
	status *Column
	// flag is a boolean and sentTime a timestamp that is set on published rows. mark is the column
	// to rely on: relay_sent_at if it exists, else flag, else sentTime.
	mark, flag, sentTime *Column
	// rivals are other columns that seem to mean "published". They count even if they agree with
	// mark, because a column that the application fills does so whenever no row waits.
	rivals  []*Column
	created *Column
	// due is the time from which a row may be sent. delays says that the application uses it to
	// postpone events, and not only for retries.
	due    *Column
	delays bool
}

func (g *guesser) findState() (s state) {
	s.created = g.pick(createdNames, (*Column).isTime)
	s.flag = g.pick(markNames, (*Column).isBoolean)
	s.sentTime = g.pick(markNames, (*Column).isTime, (*Column).startsNull)
	s.mark = cmp.Or(g.own("sent_at"), s.flag, s.sentTime)
	s.rivals = g.findRivals(s)
	s.status = g.findStatus(s.mark)
	if g.contradictsFlag(s) {
		delete(g.taken, s.status)
		s.status = nil
	}
	s.due, s.delays = g.findDue()
	if s.created == nil { // Whatever its name, a time that every row has from the start cannot be a mark.
		s.created = g.take(g.free(func(c *Column) bool {
			isRequiredTime := c.isTime() && c.NotNull
			return isRequiredTime && c.defaultValue() == "" && !g.isNamed(housekeepingNames)(c)
		}))
	}
	return s
}

// contradictsFlag reports whether the status says "sent" in a row whose flag does not. It is then
// the status of something else, such as an order, and the flag is used instead. schema apply asks
// about the status before any such row is published.
func (g *guesser) contradictsFlag(s state) bool {
	hasApplicationStatus := s.status != nil && !s.status.isOwn()
	if !hasApplicationStatus || s.flag == nil || !g.anyRow(s.flag.isSet) {
		return false
	}
	return g.anyRow(func(row int) bool {
		statusSaysSent := s.status.Sample[row] != nil && sentWords.match(*s.status.Sample[row])
		return statusSaysSent && !s.flag.isSet(row)
	})
}

func (g *guesser) findRivals(s state) []*Column {
	if s.mark == nil || s.mark.isOwn() {
		return nil
	}
	canMarkPublished := func(c *Column) bool { return c.isBoolean() || (c.isTime() && c.startsNull()) }
	others := g.candidates(markNames, canMarkPublished)
	if s.flag != nil && s.sentTime != nil {
		others = append(others, s.sentTime)
	}
	return others
}

func (g *guesser) anyRow(test func(row int) bool) bool {
	for row := range g.table.sampledRows() {
		if test(row) {
			return true
		}
	}
	return false
}

// maxStatusLength is the longest status that a mapping accepts.
const maxStatusLength = 63

func (g *guesser) findStatus(mark *Column) *Column {
	if c := g.own("status"); c != nil {
		return c
	}
	// A column called "state" may hold an aggregate's data, which must not be printed as statuses.
	isShortWord := func(v string) bool { return len(v) <= maxStatusLength && !strings.ContainsAny(v, `{["<`) }
	isCode := func(c *Column) bool {
		return (c.isText() && all(c.values(), isShortWord)) || c.isInteger() || c.Type == "enum"
	}
	// Reject a status column that is NULL in unpublished rows, because relays would never claim
	// those.
	isFilled := func(c *Column) bool {
		if mark == nil {
			return true
		}
		return !g.anyRow(func(row int) bool { return c.Sample[row] == nil && !mark.isSet(row) })
	}
	looksLikeStatus := func(c *Column) bool { return !g.isNamed(typeNames)(c) && !g.isNamed(keyNames)(c) && hasStatusWords(c) }
	found := slices.Concat(
		g.candidates(statusNames, isCode, isFilled),
		g.free(func(c *Column) bool { return isCode(c) && isFilled(c) && looksLikeStatus(c) }),
	)
	if mark == nil {
		found = slices.Concat(found, g.candidates(markNames, isCode, isFlag), g.candidates(waitingFlagNames, (*Column).isBoolean))
	}
	return g.choose(statusNames, where(found, func(c *Column) bool { return c == found[0] || len(statusValues(c)) > 0 }))
}

// findDue returns the column with the time from which a row may be sent, and whether the
// application postpones events by it. If no name fits, it takes a column with future times that is
// not named like a deadline.
func (g *guesser) findDue() (due *Column, delays bool) {
	inFuture := func(c *Column) bool {
		return c.isTime() && c.hasAge(func(seconds float64) bool { return seconds < -60 })
	}
	if c := g.pick(delayNames, (*Column).isTime); c != nil {
		return c, true
	}
	if c := g.pick(retryNames, (*Column).isTime); c != nil {
		return c, !c.startsNull() && inFuture(c)
	}
	c := g.take(g.free(func(c *Column) bool {
		// Without a zone, local time east of Greenwich also looks like the future.
		return c.Type == "timestamp with time zone" && inFuture(c) && !g.isNamed(housekeepingNames)(c)
	}))
	return c, c != nil
}

// hasDueInEveryRow reports whether the application always sets the due time. Only then can claims
// in rows use it, because they never claim a row with NULL in it.
func (s state) hasDueInEveryRow() bool {
	return s.due != nil && !s.due.startsNull() && !s.due.hasNull()
}

// inRows reports whether the table needs claims in rows. Claims by shard neither write a status nor
// wait for a due time, and they set only one column on a published row.
func (s state) inRows() bool {
	if s.status != nil {
		return true
	}
	if s.flag != nil && (s.flag.startsNull() || s.flag.hasNull()) { // Only claims by shard take NULL for false.
		return false
	}
	waitsForDueTime := s.delays && s.hasDueInEveryRow()
	hasTwoMarks := s.flag != nil && s.sentTime != nil
	return waitsForDueTime || hasTwoMarks
}
