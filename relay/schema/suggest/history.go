package suggest

import (
	"fmt"
	"slices"
	"strconv"
	"time"
)

// historyAge is the age from which a row may be history and not backlog.
const historyAge = time.Hour

const unusedMark = "No sampled row is marked as published, although some are old. If the old publisher marked nothing, as readers of the WAL do, they would be published again."

// looksUnused reports whether all sampled rows wait, and some for long.
func (g *guesser) looksUnused(s state, isWaiting func(row int) bool) bool {
	return !g.anyRow(func(row int) bool { return !isWaiting(row) }) && g.hasOldRow(s)
}

// hasOldRow also reads a time of insert that is stored as seconds or milliseconds since 1970.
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
	return fmt.Sprintf(" %d of %d sampled rows would be published.", count, g.table.sampledRows())
}
