package suggest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/schema/facts"
	"github.com/relayfleet/relayfleet/relay/settings"
)

type statuses struct{ ready, inProgress, sent, failed string }

func (s statuses) yaml() string {
	return fmt.Sprintf("{ready: %s, inProgress: %s, sent: %s, failed: %s}",
		scalar(s.ready), scalar(s.inProgress), scalar(s.sent), scalar(s.failed))
}

// guessStatus maps the status column and its values. It invents no value: the application may fail
// to read an unknown one.
func (g *guesser) guessStatus(s state, hasLease bool) statuses {
	c := cmp.Or(s.status, s.flag)
	if c == nil {
		return g.requireStatus(s)
	}
	g.mapColumn("status", c, "Says whether a row is published.")
	found := statusEvidence{column: c, state: s, g: g}
	guessed := found.guess(hasLease)
	e := Entry{Key: "mapping.statuses", Why: "Relays publish the rows that are ready."}
	doubt := found.doubt(guessed)
	if retried := where(knownValues(c), func(v string) bool { return failedWords.match(v) && !guessed.has(v) }); len(retried) > 0 {
		doubt += " Does the old publisher try rows with " + valueList(retried) + " again? " +
			"Relays never send them, so give them the status of a waiting row once it has stopped."
	}
	if doubt != "" {
		e.Kind, e.Why = Question, strings.TrimSpace(doubt)+
			" Write the value of a row that waits as ready, and that of a published row as sent."
		if values := knownValues(c); len(values) > 0 {
			e.Why += " Found: " + valueList(values) + "."
		}
		if g.preset == settings.PresetStatusCodes {
			e.Why += " Only if your codes mean what those of preset StatusCodes do, write " + statusesOf(g.preset.Mapping()).yaml() + "."
		}
		e.assumed = statuses{cmp.Or(guessed.ready, "-1"), guessed.inProgress, cmp.Or(guessed.sent, "-2"), guessed.failed}.yaml()
		if guessed.ready != "" && guessed.sent != "" {
			e.Why += " The best guess for ready is " + scalar(guessed.ready) + "."
			guessed.ready = ""
		}
	} else {
		e.Why += g.waiting(func(row int) bool { return found.has(row, guessed.ready) })
		if others := where(knownValues(c), func(v string) bool { return !guessed.has(v) }); len(others) > 0 {
			e.Why += " They ignore rows with " + valueList(others) + "."
		}
	}
	if guessed.failed == "" {
		e.Why += " Without a value for failed, a refused event is retried forever."
	}
	e.Value = guessed.yaml()
	g.add(e)
	return guessed
}

func (s statuses) has(value string) bool {
	return slices.Contains([]string{s.ready, s.inProgress, s.sent, s.failed}, value)
}

// requireStatus tells the user to add a status column. schema apply never adds one, because only
// the user knows which rows are already published.
func (g *guesser) requireStatus(s state) statuses {
	own := statuses{ready: "READY", sent: "SENT", failed: "FAILED"}
	e := columnEntry("status", ownPrefix+"status", "Only claims in rows wait for a due time, and they need a status column.")
	e.Kind = Prerequisite
	const definition = "text NOT NULL DEFAULT 'READY' CHECK (%sstatus IN ('READY', 'SENT', 'FAILED'))"
	e.SQL = g.addMarkSQL("status", fmt.Sprintf(definition, facts.InterimPrefix), "'SENT'")
	e.Why += " Compare first. Then stop the old publisher, run this and suggest again. " + fillInCondition
	switch possible := g.possibleMarks(); {
	case g.looksLikeClaim(s):
		e.Kind, e.assumed, e.Value = Question, e.Value, unanswered
		e.Why += fmt.Sprintf(" "+claimMark, scalar(s.mark.Name))
	case s.mark != nil:
		e.Why += " They may be marked in " + columnList(append([]*Column{s.mark}, s.rivals...)) +
			", but a time can also mean that a row is only claimed, and a waiting row may have a zero time in place of NULL."
	case len(possible) > 0:
		e.Why += " One of these may mark them: " + columnList(possible) + "."
	}
	g.add(e)
	g.add(Entry{Key: "mapping.statuses", Value: own.yaml(), Why: "The values of that column."})
	return own
}

// The values of a status column, by what they usually mean.
var (
	readyWords = words(`new|pending|ready|created|queued|enqueued|waiting|scheduled|available|open|initial|init|todo|stored|outstanding|` +
		`(?:un|not)(?:sent|published|processed|dispatched)|` +
		`(?:to|tobe|readyto|readyfor|awaiting|pending)(?:send|sent|publish\w*|process\w*|dispatch\w*)`)
	retryWords   = words(`retry|retrying|retryable|delayed|deferred|resubmitted`)
	claimedWords = words(`in(?:progress|flight|process)|processing|sending|publishing|dispatching|running|` +
		`executing|claimed|locked|started`)
	sentWords = words(`sent|published|dispatched|relayed|forwarded|produced`,
		`processed|delivered|completed?|done|succeeded|success(?:ful)?|finished|handled|ok|acked`)
	// failedWords prefers words such as "dead" to "failed", because a table that has both uses
	// "failed" for an event that will be retried.
	failedWords = words(`dead(?:letter(?:ed)?)?|dlq|discarded|abandoned|poison(?:ed)?|permanent(?:ly)?fail(?:ed|ure)`,
		`failed|failure|error|errored|\w+failed`)
	closedWords = words(`cancell?ed|skipped|ignored|expired|archived|deleted|rejected|suspended|paused|draft`)
	falseWords  = words(`0|n|no|f|false`)
	digit       = words(`\d`)
	trueWords   = words(`1|y|yes|t|true`)
)

func isStatusWord(value string) bool {
	meanings := []names{readyWords, retryWords, claimedWords, sentWords, failedWords, closedWords}
	return slices.ContainsFunc(meanings, func(n names) bool { return n.match(value) })
}

// statusValues returns the values of a column that could be statuses: such words, and codes.
func statusValues(c *Column) []string {
	return where(knownValues(c), func(v string) bool { return isStatusWord(v) || len(v) == 1 || c.isBoolean() })
}

// hasStatusWords reports whether a column's values look like statuses, whatever its name. One word
// alone, such as "created", is not enough, because it could be an event's type.
func hasStatusWords(c *Column) bool {
	values := knownValues(c)
	if !all(values, isStatusWord) {
		return false
	}
	startsReady := readyWords.match(c.defaultValue())
	hasSentAndReady := slices.ContainsFunc(values, sentWords.match) && slices.ContainsFunc(values, readyWords.match)
	return startsReady || hasSentAndReady
}

// isFlag recognises a boolean that is stored as a number or a letter. Further digits may stand for
// further states.
func isFlag(c *Column) bool {
	values := knownValues(c)
	isFlagValue := func(v string) bool { return falseWords.match(v) || trueWords.match(v) || digit.match(v) }
	return len(values) > 0 && all(values, isFlagValue)
}

// statusEvidence infers what each value of a status column means. It uses the value's wording, the
// column's default, and whether another column marks rows with that value as published.
type statusEvidence struct {
	column *Column
	state  state
	g      *guesser
}

func (e statusEvidence) has(row int, value string) bool {
	return e.column.Sample[row] != nil && *e.column.Sample[row] == value
}

// isMarked reports whether a sampled row with this value has the mark of a published row.
func (e statusEvidence) isMarked(value string) bool {
	candidates := append([]*Column{e.state.flag, e.state.sentTime}, e.state.rivals...)
	marks := where(candidates, func(c *Column) bool { return c != nil && c != e.column })
	return e.g.anyRow(func(row int) bool {
		return e.has(row, value) && slices.ContainsFunc(marks, func(c *Column) bool { return c.isSet(row) })
	})
}

// meansStored reports whether a status that sounds like "sent" only means that the row was
// inserted. For example, if the time of the insert is called publication_date, PUBLISHED is the
// first status and not the last.
func (e statusEvidence) meansStored(value string) bool {
	const stem = 4
	word, created := squash(value), e.state.created
	// The status begins like the name of the column with the time of the insert.
	namesTheInsert := created != nil && len(word) >= stem && strings.HasPrefix(squash(created.Name), word[:stem])
	return namesTheInsert && sentWords.match(value) && !e.isMarked(value)
}

func (e statusEvidence) guess(hasLease bool) (s statuses) {
	c := e.column
	if flag, isFlag := e.flagStatuses(); isFlag {
		return flag
	}
	values := knownValues(c)
	s.failed = best(values, failedWords)
	if hasLease {
		s.inProgress = best(values, claimedWords)
	}
	waiting := where(values, func(v string) bool {
		isInitialCode := v == "0" && e.state.mark != nil
		return readyWords.match(v) || e.meansStored(v) || isInitialCode
	})
	s.ready = c.defaultValue()
	if s.ready == "" && len(waiting) == 1 {
		s.ready = waiting[0]
	}
	rest := where(values, func(v string) bool { return !s.has(v) && !e.meansStored(v) })
	// A status whose rows are marked as published may mean sent, unless its name says failed or
	// closed.
	marked := where(rest, func(v string) bool { return e.isMarked(v) && !failedWords.match(v) && !closedWords.match(v) })
	s.sent = cmp.Or(best(marked, sentWords), best(rest, sentWords))
	if s.sent == "" && len(marked) == 1 {
		s.sent = marked[0]
	}
	return s
}

func (e statusEvidence) flagStatuses() (statuses, bool) {
	c := e.column
	switch {
	case c.isBoolean() && e.g.isNamed(waitingFlagNames)(c):
		return statuses{ready: "true", sent: "false"}, true
	case c.isBoolean():
		return statuses{ready: "false", sent: "true"}, true
	case !e.g.isNamed(markNames)(c):
		return statuses{}, false
	case c.isInteger():
		return statuses{ready: "0", sent: "1"}, true
	}
	return statuses{ready: best(knownValues(c), falseWords), sent: best(knownValues(c), trueWords)}, true
}

// doubt explains why the guessed statuses could make relays republish old rows or miss events. It
// returns "" if they seem safe.
func (e statusEvidence) doubt(s statuses) string {
	others := where(e.column.distinctValues(), func(v string) bool { return !s.has(v) && !e.isMarked(v) })
	unknown := where(others, func(v string) bool { return !isStatusWord(v) })
	_, isFlag := e.flagStatuses()
	waiting := where(others, func(v string) bool { return readyWords.match(v) || retryWords.match(v) })
	isReady, isSent := func(row int) bool { return e.has(row, s.ready) }, func(row int) bool { return e.has(row, s.sent) }
	isAnswered := e.column.isOwn() && e.g.looksLikeClaim(e.state) // requireStatus has asked.
	switch {
	case s.ready == "" && s.sent == "":
		return "What do the values of this column mean?"
	case s.ready == "":
		return "Which value does the application give a new row?"
	case s.sent == "":
		return "Which value does a published row have?"
	case sentWords.match(s.ready) && !e.meansStored(s.ready), failedWords.match(s.ready), closedWords.match(s.ready):
		return "The column's default does not sound like a row that waits."
	case e.isMarked(s.ready) && !isAnswered:
		return "Some rows with " + scalar(s.ready) + " look published by another column, and would be published again. Correct them first."
	case len(unknown) > 0:
		return "The meaning of " + valueList(unknown) + " is unknown, and relays ignore rows with any value but these four."
	case len(waiting) > 0:
		return "Rows with " + valueList(waiting) + " seem to wait too, but relays publish only one value."
	case !e.column.isOwn() && e.g.looksUnused(e.state, isReady):
		return unusedMark + " Correct their status first."
	case e.g.predatesMark(e.state, isReady, isSent):
		return lateMark + " If so, correct their status first."
	case e.column.hasNull() && e.state.mark == nil:
		return "Some rows have NULL here, and relays never publish those. Give the column a default first."
	case e.column.startsNull() && !slices.Contains(knownValues(e.column), s.ready):
		return "A new row may have NULL here, and relays never publish those. " +
			"Unless the application writes a value, give the column a default first."
	case !isFlag && (e.column.isInteger() || digit.match(s.sent)):
		return "Only your application knows what these codes mean."
	}
	return ""
}

// best returns the value that matches the earliest pattern, or "".
func best(values []string, n names) string {
	found := where(values, n.match)
	if len(found) == 0 {
		return ""
	}
	return slices.MinFunc(found, func(a, b string) int { return cmp.Compare(n.rank(a), n.rank(b)) })
}
