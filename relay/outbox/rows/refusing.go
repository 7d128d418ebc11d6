package rows

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

const (
	// maxRefusing bounds the set that every claim compares its rows with.
	maxRefusing = 2000
	// A review tries that many rows. Each refusal is an error in PostgreSQL's log, so reviews are rare.
	reviewRows  = 20
	reviewEvery = 5 * time.Second
)

// listedRow is a row of "listCandidates".
type listedRow struct{ TID, Version, ID string }

// refusingRow makes a claim fail even if it is alone in it.
type refusingRow struct {
	listedRow
	err error
	// isBlamed is set if the fault is known to be the row's and not the table's.
	isBlamed bool
	isLogged bool
}

// refusingRows are the rows that claims pass over. It is safe for concurrent use.
type refusingRows struct {
	mu sync.Mutex
	// rows are in the order of their next review.
	rows     []refusingRow
	reviewAt time.Time
	// inARow counts the rows that were added since a claim last took any.
	inARow int
}

// add reports false if the set is full.
func (r *refusingRows) add(row refusingRow) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.rows) >= maxRefusing {
		return false
	}
	r.remove(row.Version)
	r.inARow++
	r.rows, r.reviewAt = slices.Insert(r.rows, 0, row), time.Time{}
	return true
}

func (r *refusingRows) remove(version string) {
	r.rows = slices.DeleteFunc(r.rows, func(row refusingRow) bool { return row.Version == version })
}

// versions is a JSON object with a key for each row, or empty without rows.
func (r *refusingRows) versions() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.rows) == 0 {
		return ""
	}
	set := make(map[string]int, len(r.rows))
	for _, row := range r.rows {
		set[row.Version] = 0
	}
	text, _ := json.Marshal(set) //nolint:errchkjson // Strings and numbers cannot fail.
	return string(text)
}

// due returns the rows of the next review. Rows that are not blamed need not wait if other rows have just been claimed,
// or while they make claims fail.
func (r *refusingRows) due(othersWork bool) []refusingRow {
	r.mu.Lock()
	defer r.mu.Unlock()
	if othersWork || len(r.rows) == 0 {
		r.inARow = 0
	}
	if len(r.rows) == 0 {
		return nil
	}
	due := r.unblamed()
	if len(due) == 0 || !othersWork && min(len(due), r.inARow) < 2 {
		if time.Now().Before(r.reviewAt) {
			return nil
		}
		due = r.rows
	}
	r.reviewAt = time.Now().Add(reviewEvery)
	return slices.Clone(due[:min(len(due), reviewRows)])
}

func (r *refusingRows) unblamed() []refusingRow {
	return slices.DeleteFunc(slices.Clone(r.rows), func(row refusingRow) bool { return row.isBlamed })
}

// reviewed keeps only those of the rows that are left. If none is, the cause may be gone, and the next review is due at once.
func (r *refusingRows) reviewed(all, left []refusingRow) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, row := range all {
		r.remove(row.Version)
	}
	if r.rows = append(r.rows, left...); len(left) == 0 {
		r.reviewAt = time.Time{}
	}
}

// tableError is the error of the rows if several have refused since the last claim that worked.
func (r *refusingRows) tableError() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if unblamed := r.unblamed(); min(len(unblamed), r.inARow) > 1 {
		return unblamed[0].err
	}
	return nil
}

// reason leaves out the server's message, which may quote the row. The message of a trigger is returned apart.
func (row refusingRow) reason() (reason, message string) {
	server, ok := errors.AsType[*pgconn.PgError](row.err)
	cause := "PostgreSQL fails to update it"
	switch {
	case !ok:
		return "the row cannot be claimed", ""
	case server.ConstraintName != "":
		cause = fmt.Sprintf("it violates the constraint %q", server.ConstraintName)
	case sqlstore.IsCausedByTrigger(row.err):
		cause, message = "a trigger or function refuses its update", ": "+server.Message
	case sqlstore.IsEncodingError(row.err):
		cause = "its id or partition key cannot be converted to the encoding UTF-8"
	}
	return fmt.Sprintf("the row cannot be claimed: %s (SQLSTATE %s)", cause, server.Code), message
}
