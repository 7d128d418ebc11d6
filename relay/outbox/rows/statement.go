package rows

import (
	"maps"
	"strconv"
	"strings"
	"sync"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
)

// statements are those of one table; those of a claim also depend on its limit.
type statements struct {
	rendering                                                       rendering
	keys                                                            keyType
	durable, read, refused, recover, recoverSuspects, backlog       statement
	settleSent, settleRetry, settleFailed, release, uncharge, renew statement
	abandon, retention, referenced, lockOrdered                     statement
	backlogRoom, backlogOrdered                                     statement
	// sequencePosition and sequenceBehind are empty unless the sequence is watched.
	sequencePosition, sequenceBehind statement

	order Order
	// orderProblem stops claims. Rows that are claimed already are still settled.
	orderProblem *outbox.Problem
	// byLimit keeps rendered claims; mu guards it.
	mu      sync.Mutex
	byLimit map[limitedName]statement
}

type limitedName struct {
	name  string
	limit int
}

// window is how many keys an ordered claim walks by: more than it takes, and never so
// few that it would pass by many keys in small steps.
func window(limit int) int { return max(4*limit, 500) }

// maxKept bounds byLimit: limits are few, unless payloads differ wildly in size.
const maxKept = 64

// Order says which rows a claim takes first.
type Order struct {
	// ByKey: an event is never taken before an earlier unresolved one of its key;
	// Halt: nor behind one that has FAILED.
	ByKey, Halt bool
	// ByPriority: the larger priority first, but for OldestPercent of each claim,
	// which goes to the rows that have been due longest. Not with ByKey.
	ByPriority    bool
	OldestPercent int
}

func newStatements(c Config, l Layout, v version) *statements {
	m, o, r := c.Mapping, c.Order, c.rendering(l)
	r.version = v
	s := &statements{
		rendering:    r,
		keys:         keyTypeOf(l.Shape[m.ID].Type),
		byLimit:      map[limitedName]statement{},
		order:        o,
		orderProblem: o.Problem(m, l),
		durable:      r.render("durable"),
		read:         r.render("read"),
		refused:      r.render("refused"),
		backlog:      r.render("backlog"),
		backlogRoom:  r.render("backlog_room"),
		settleSent:   r.render("settle_sent"),
		settleRetry:  r.render("settle_retry"),
		settleFailed: r.render("settle_failed"),
		release:      r.render("release"),
		renew:        r.render("renew"),
	}
	if m.ClaimToken != "" {
		s.recover = r.render("recover")
		if m.Counter() != "" {
			s.recoverSuspects = r.render("recover_suspects")
		}
	}
	if o.ByKey {
		s.lockOrdered = r.render("lock_ordered")
		s.backlogOrdered = r.render("backlog_ordered")
	}
	if l.Sequence.IsWatched() {
		s.sequencePosition, s.sequenceBehind = r.render("sequence_position"), r.render("sequence_behind")
	}
	if c.Retention != nil {
		s.retention, s.referenced = r.with("limit", strconv.Itoa(purgeRows)).render("retention"), r.render("referenced")
	}
	if m.Attempts != "" {
		s.uncharge = r.render("uncharge")
	}
	if canAbandon(m) {
		s.abandon = r.with("limit", strconv.Itoa(abandonRows)).render("abandon")
	}
	return s
}

// rendering adds to newRendering what order and retention ask for.
func (c Config) rendering(l Layout) rendering {
	m, o := c.Mapping, c.Order
	r := newRendering(c.Table, m, l.Shape)
	if c.Retention != nil {
		r.values["deletable"] = literal(arrayOf(c.Retention.statuses(m)...))
	}
	r.can["unordered"], r.can["halt"] = !o.ByKey, o.Halt && m.Failed != ""
	keyOf := func(alias string) string { return l.orderKey(alias + "." + quoted(m.Key)) }
	r.values["orderkey"], r.values["earlierkey"], r.values["earlierstatus"] = keyOf("o"), keyOf("e"), "e."+r.columns["status"]
	r.values["haltedfirst"] = ""
	if r.can["halt"] {
		r.values["haltedfirst"] = `AND NOT EXISTS (SELECT FROM ` + r.values["table"] + ` AS f
                      WHERE ` + keyOf("f") + ` OPERATOR(pg_catalog.=) ` + keyOf("o") +
			` AND f.` + quoted(m.Order()) + ` OPERATOR(pg_catalog.<) o.` + quoted(m.Order()) + `
                        AND f.` + r.columns["status"] + ` OPERATOR(pg_catalog.=) ` + literal(m.Failed) + `)`
	}
	r.values["keytype"] = castName("bigint")
	if l.PlainKeys {
		r.values["keytype"] = castName(l.Shape[m.Key].Type)
	}
	r.values["sequencename"], r.values["sequenceoid"] = l.Sequence.Name, literal(strconv.FormatUint(uint64(l.Sequence.OID), 10))
	r.values["orderclass"] = orderClass
	r.values["ordervalue"] = "o." + quoted(m.Order()) + "::pg_catalog.int8"
	return r
}

// aged is how many rows of a claim by priority go to the oldest.
func (o Order) aged(limit int) int { return max(1, limit*o.OldestPercent/100) }

// lockClass tells this lock from others that are taken on the same table.
const (
	lockClass  = "1919249785::pg_catalog.int8" // "rfly", in ASCII
	orderClass = "1919249775::pg_catalog.int8" // "rflo"
)

// abandonRows is how many suspects one claim ends as FAILED at most.
const abandonRows = 500

// canAbandon: the table counts attempts, marks lone claims, and has a FAILED.
func canAbandon(m outbox.Mapping) bool {
	return m.ClaimToken != "" && m.Attempts != "" && m.Failed != ""
}

// limited renders a statement that takes at most limit rows.
func (s *statements) limited(name string, limit int) statement {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := limitedName{name, limit}
	if kept, ok := s.byLimit[key]; ok {
		return kept
	}
	if len(s.byLimit) >= maxKept {
		clear(s.byLimit)
	}
	s.byLimit[key] = s.rendering.with("limit", strconv.Itoa(limit)).with("agedlimit", strconv.Itoa(s.order.aged(limit))).
		with("window", strconv.Itoa(window(limit))).with("half", strconv.Itoa((limit+1)/2)).render(name)
	return s.byLimit[key]
}

func (r rendering) with(hole, value string) rendering {
	values := make(map[string]string, len(r.values)+1)
	maps.Copy(values, r.values)
	values[hole] = value
	r.values = values
	return r
}

func (r rendering) able(ability string, able bool) rendering {
	can := maps.Clone(r.can)
	can[ability] = able
	r.can = can
	return r
}

// newRendering says how the statements look for one table.
func newRendering(table outbox.Table, m outbox.Mapping, shape outbox.Shape) rendering {
	r := rendering{
		can: map[string]bool{
			"inprogress": m.InProgress != "", "generation": m.Generation != "", "token": m.ClaimToken != "",
			"attempts": m.Attempts != "", "counted": m.Counter() != "", "failed": m.Failed != "", "failedat": m.FailedAt != "",
			"lasterror": m.LastError != "", "whole": m.PartitionKey == "", "sentat": m.SentAt != "",
			"tiebreak": !MayOverflowIndex(shape[m.Order()]),
		},
		columns: map[string]string{},
	}
	r.values = map[string]string{
		"table":    Target(table, m, shape),
		"regclass": literal(table.SQL()),
		"queue":    quoted(indexName(table, "queue")), "suspects": quoted(indexName(table, "suspects")),
		"failedindex": quoted(indexName(table, "failed")), "retention": quoted(indexName(table, "retention")),
		"ordered": quoted(indexName(table, "ordered")), "halted": quoted(indexName(table, "halted")),
		"priorityindex": quoted(indexName(table, "priority")),
		"failedvalue":   "o." + quoted(orElse(m.FailedAt, m.NextAttemptAt)),
		"lockclass":     lockClass, "sentvalue": "o." + quoted(orElse(m.SentAt, m.NextAttemptAt)), "deletable": literal(arrayOf(m.Sent)),
		"replayed": literal(m.Failed), "replayedvalue": "o." + quoted(orElse(m.FailedAt, m.NextAttemptAt)), "audit": AuditTable(table).SQL(),
		"limit": "1", "cap": strconv.Itoa(backlogCap),
		"ready": literal(m.Ready), "inprogress": literal(m.InProgress), "sent": literal(m.Sent), "failed": literal(m.Failed),
		"unresolved": literal(arrayOf(m.Ready, m.InProgress)), "obligations": literal(arrayOf(m.Ready, m.InProgress, m.Failed)),
		"claimedstatus": literal(m.ClaimedStatus()),
		"order":         "o." + quoted(m.Order()), "ordername": quoted(m.Order()),
		"counter": "o." + quoted(m.Counter()), "countername": quoted(m.Counter()),
		"sentat": quoted(orElse(m.SentAt, m.NextAttemptAt)), "failedat": quoted(orElse(m.FailedAt, m.NextAttemptAt)),
		"idtype": castName(shape[m.ID].Type), "tokentype": castName(shape[m.ClaimToken].Type),
		"partitiontype": castName(shape[m.PartitionKey].Type), "errorlength": strconv.Itoa(errorLength(shape[m.LastError])),

		"generationvalue":  valueOr(m.Generation, "", "0::pg_catalog.int8"),
		"countervalue":     valueOr(m.Counter(), "::pg_catalog.int8", "0::pg_catalog.int8"),
		"attemptsvalue":    valueOr(m.Attempts, "::pg_catalog.int8", "0::pg_catalog.int8"),
		"tokenvalue":       valueOr(m.ClaimToken, "::pg_catalog.text", "NULL::pg_catalog.text"),
		"partitionvalue":   valueOr(m.PartitionKey, "::pg_catalog.text", "NULL::pg_catalog.text"),
		"createdvalue":     valueOr(m.CreatedAt, "", "NULL::pg_catalog.timestamptz"),
		"errorvalue":       valueOr(m.LastError, "::pg_catalog.text", "NULL::pg_catalog.text"),
		"eventvalue":       eventValue(m),
		"topicvalue":       topicValue(m),
		"keyvalue":         valueOr(m.Key, "::pg_catalog.text", "NULL::pg_catalog.text"),
		"headersvalue":     valueOr(m.Headers, "::pg_catalog.text", "NULL::pg_catalog.text"),
		"contenttypevalue": contentType(m, shape),
		"extravalues":      extraValues(m),
		"payload":          payload(m, shape),
	}
	for _, s := range m.Slots() {
		r.columns[s.Name] = quoted(s.Column)
		if _, taken := r.values[s.Name]; !taken {
			r.values[s.Name] = quoted(s.Column)
		}
	}
	r.columns["status"] = shape.Comparable(m.Status)
	return r
}

// Target is the table as statements name it. Tables that inherit from it are left out, since
// they may hold copies of its rows, unless the mapping calls them partitions.
func Target(table outbox.Table, m outbox.Mapping, shape outbox.Shape) string {
	if shape[m.ID].Unpartitioned && m.PartitionKey == "" {
		return "ONLY " + table.SQL()
	}
	return table.SQL()
}

func quoted(name string) string { return pgx.Identifier{name}.Sanitize() }

var literal = outbox.Literal

// arrayOf is the text of an array of the values that are not empty.
func arrayOf(values ...string) string {
	var elements []string
	for _, v := range values {
		if v != "" {
			elements = append(elements, `"`+strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(v)+`"`)
		}
	}
	return "{" + strings.Join(elements, ",") + "}"
}

// errorLength is how many characters of a reason are kept.
func errorLength(column outbox.Column) int {
	if column.Length > 0 {
		return min(int(column.Length), maxReason)
	}
	return maxReason
}

func orElse(column, other string) string {
	if column == "" {
		return other
	}
	return column
}

func valueOr(column, cast, missing string) string {
	if column == "" {
		return missing
	}
	return "o." + quoted(column) + cast
}

// castName is the name of a type for a cast; format_type's own would be looked
// up on the search path.
func castName(formatted string) string {
	names := map[string]string{
		"bigint": "int8", "integer": "int4", "smallint": "int2", "numeric": "numeric", "boolean": "bool", "uuid": "uuid", "date": "date",
		"timestamp with time zone": "timestamptz", "timestamp without time zone": "timestamp",
	}
	if name, ok := names[formatted]; ok {
		return "pg_catalog." + name
	}
	return "pg_catalog.text"
}

// payload is bytes or text: what is sent is what PostgreSQL prints.
func payload(m outbox.Mapping, shape outbox.Shape) string {
	if shape[m.Payload].Type == "bytea" {
		return "o." + quoted(m.Payload)
	}
	return "o." + quoted(m.Payload) + "::pg_catalog.text"
}

// contentType is the column that names it, or follows from the payload's type.
func contentType(m outbox.Mapping, shape outbox.Shape) string {
	if m.ContentType != "" {
		return "o." + quoted(m.ContentType) + "::pg_catalog.text"
	}
	switch shape[m.Payload].Type {
	case "json", "jsonb":
		return "'application/json'::pg_catalog.text"
	case "text", "character varying":
		return "'text/plain; charset=utf-8'::pg_catalog.text"
	}
	return "NULL::pg_catalog.text"
}

// eventValue is the identity; a row that lacks it is told by its key.
func eventValue(m outbox.Mapping) string {
	return "COALESCE(o." + quoted(m.EventID) + "::pg_catalog.text, o." + quoted(m.ID) + "::pg_catalog.text)"
}

func topicValue(m outbox.Mapping) string {
	if m.TopicTemplate != "" {
		return "NULL::pg_catalog.text"
	}
	return valueOr(m.Topic, "::pg_catalog.text", "NULL::pg_catalog.text")
}

// extraColumns are those of headers, then those of the topic.
func extraColumns(m outbox.Mapping) (columns []string) {
	for _, h := range m.HeaderColumns {
		columns = append(columns, h.Column)
	}
	for _, part := range m.TopicParts() {
		if part.Column != "" {
			columns = append(columns, part.Column)
		}
	}
	return columns
}

// extraValues are the extraColumns as text.
func extraValues(m outbox.Mapping) string {
	var values []string
	for _, column := range extraColumns(m) {
		values = append(values, "o."+quoted(column)+"::pg_catalog.text")
	}
	if len(values) == 0 {
		return "NULL::pg_catalog.text[]"
	}
	return "ARRAY[" + strings.Join(values, ", ") + "]"
}
