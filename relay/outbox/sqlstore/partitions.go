package sqlstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/postgres"
)

// Partitions says which partitions the statements skip, because their files are empty. The planner
// then neither plans nor locks them. The zero value skips none.
//
// Skipping never hides a row. The condition excludes only the ranges of those partitions, so it
// keeps the default partition and any new one. A transaction that searches for rows ends with
// partitions_empty.sql, which fails if one of them has a page. Just before that, every transaction
// checks the version, which differs if a partition was attached or detached.
type Partitions struct {
	// Skipped has the OIDs of the partitions that statements skip, and read has those of all others.
	Skipped, read []uint32
	ranges        []keyRange
}

// keyRange covers adjacent empty partitions. Its bounds are SQL literals, or empty for none.
type keyRange struct {
	from, to   string
	partitions []uint32
}

// partition is a row of partitions.sql.
type partition struct {
	OID    uint32
	Bounds string
	Empty  bool
}

const (
	// minSkipped is how many partitions must be empty before statements skip them. Scanning fewer
	// costs less than the transaction that fails when a skipped partition gets its first row.
	minSkipped = 8
	// maxRanges bounds the condition, which each row that is read must pass.
	maxRanges = 16
)

// MaySkipPartitions says whether ReadPartitions sends a query.
func (c Config) MaySkipPartitions(shape outbox.Columns) bool {
	key := shape[c.Mapping.PartitionKey]
	return c.Mapping.ByShard() && key.Readable && !key.Unpartitioned
}

// ReadPartitions finds the partitions that claims by shard can skip.
func (c Config) ReadPartitions(ctx context.Context, q postgres.Querier, shape outbox.Columns) (Partitions, error) {
	if !c.MaySkipPartitions(shape) {
		return Partitions{}, nil
	}
	all, err := queryCatalog[partition](ctx, q, c.columnRead("partitions", c.Mapping.PartitionKey))
	if err != nil {
		return Partitions{}, fmt.Errorf("read the partitions of the table: %w", err)
	}
	return skipEmpty(all), nil
}

func skipEmpty(all []partition) (p Partitions) {
	ranges := emptyRanges(all)
	slices.SortStableFunc(ranges, func(a, b keyRange) int { return cmp.Compare(len(b.partitions), len(a.partitions)) })
	p.ranges = ranges[:min(len(ranges), maxRanges)]
	for _, r := range p.ranges {
		p.Skipped = append(p.Skipped, r.partitions...)
	}
	if len(p.Skipped) < minSkipped {
		return Partitions{}
	}
	for _, one := range all {
		if !slices.Contains(p.Skipped, one.OID) {
			p.read = append(p.read, one.OID)
		}
	}
	return p
}

// rangeBounds matches the bounds of numbers, times and UUIDs. A partition with other bounds is
// never skipped.
var rangeBounds = regexp.MustCompile(`^FOR VALUES FROM \((?:MINVALUE|` + boundLiteral + `)\) TO \((?:MAXVALUE|` + boundLiteral + `)\)$`)

const boundLiteral = `('[\w :.+-]+'|[\d.]+)`

// emptyRanges joins the empty partitions of which one ends where the next begins.
func emptyRanges(all []partition) (joined []keyRange) {
	var empty []keyRange
	byStart, isEnd := map[string]keyRange{}, map[string]bool{}
	for _, p := range all {
		if bounds := rangeBounds.FindStringSubmatch(p.Bounds); p.Empty && bounds != nil {
			r := keyRange{bounds[1], bounds[2], []uint32{p.OID}}
			empty, byStart[r.from], isEnd[r.to] = append(empty, r), r, true
		}
	}
	for _, r := range empty {
		if r.from != "" && isEnd[r.from] {
			continue
		}
		for next, ok := byStart[r.to]; ok && r.to != ""; next, ok = byStart[r.to] {
			delete(byStart, r.to) // Bounds from a faulty server must not make a loop.
			r.to, r.partitions = next.to, append(r.partitions, next.partitions...)
		}
		joined = append(joined, r)
	}
	return joined
}

// Condition is true of every value of the partition key outside the skipped partitions. It is empty
// if none is skipped.
func (p Partitions) Condition(key string) string {
	var conditions []string
	for _, r := range p.ranges {
		var sides []string
		if r.from != "" {
			sides = append(sides, key+" < "+r.from)
		}
		if r.to != "" {
			sides = append(sides, key+" >= "+r.to)
		}
		conditions = append(conditions, "("+cmp.Or(strings.Join(sides, " OR "), "false")+")")
	}
	return strings.Join(conditions, " AND ")
}

func (p Partitions) values(m outbox.Mapping) Values {
	return Values{
		"InReadPartitions":  p.Condition("o." + Quoted(m.PartitionKey)),
		"SkippedPartitions": oidArray(p.Skipped),
		"ReadPartitions":    oidArray(p.read),
	}
}

func oidArray(oids []uint32) string {
	texts := make([]string, len(oids))
	for i, oid := range oids {
		texts[i] = strconv.FormatUint(uint64(oid), 10)
	}
	return "'{" + strings.Join(texts, ",") + "}'"
}

// errPartitionFilled says that statements have skipped a partition that is no longer empty. Their
// transaction is rolled back and its results are unused, so positions and connections stay valid,
// unlike after errTableChanged.
var errPartitionFilled = errors.New("an empty partition has got rows")

const (
	// narrowEvery is how long the list of empty partitions is cached. Statements go on reading a
	// partition for up to that long after VACUUM has emptied it.
	narrowEvery = 10 * time.Minute
	// narrowTries is how many times a call may fail with errPartitionFilled before it stops skipping
	// partitions. Repeated failures happen when a backfill fills one empty partition after another.
	narrowTries = 2
)

// narrowed are statements that skip the partitions that were empty when the statements were made.
// until is when the partitions must be read again.
type narrowed struct {
	*Statements
	until time.Time
}

// narrow returns a variant of whole that skips the empty partitions, or whole itself if it skips
// none.
func (s *Table) narrow(ctx context.Context, conn *pgxpool.Conn, whole *Statements) (*Statements, error) {
	if !s.config.MaySkipPartitions(whole.Layout.Columns) {
		return whole, nil
	}
	last := whole.narrowed.Load()
	if last != nil && time.Now().Before(last.until) {
		return last.Statements, nil
	}
	partitions, err := s.config.ReadPartitions(ctx, s.db.Reader(conn.Conn()), whole.Layout.Columns)
	if err != nil {
		return nil, err
	}
	next, layout := &narrowed{whole, time.Now().Add(narrowEvery)}, whole.Layout
	layout.Partitions = partitions
	if len(partitions.Skipped) > 0 {
		next.Statements = newStatements(s.config, s.dialect, layout, whole.version)
		next.forOwnRows = newStatements(s.config, s.dialect, layout, whole.version)
	}
	whole.narrowed.Store(next)
	return next.Statements, nil
}

// ForRowsOf returns the statements for a transaction that only changes rows which were read with
// finder. If finder is s, those rows cannot be in a skipped partition. The result is then a copy of
// s whose transactions leave out partitions_empty.sql, which takes 2 ms for 365 partitions.
func (s *Statements) ForRowsOf(finder *Statements) *Statements {
	if finder == s && s.forOwnRows != nil {
		return s.forOwnRows
	}
	return s
}

// widen drops the cached statements that skip partitions, so that the next call of narrow checks
// again which partitions are empty. It does nothing if the cached statements differ from outdated,
// because another goroutine has then already replaced them.
func (s *Statements) widen(outdated *Statements) {
	if last := s.narrowed.Load(); last != nil && last.Statements == outdated {
		s.narrowed.CompareAndSwap(last, nil)
	}
}
