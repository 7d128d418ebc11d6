package suggest

import (
	"fmt"
	"slices"

	"github.com/relayfleet/relayfleet/relay/schema/ddl"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// guessIdentity maps the columns that identify a row and its event, and returns the row's id.
func (g *guesser) guessIdentity() *Column {
	id, rest := g.findUniqueID()
	switch {
	case id == nil:
		id = g.requireUniqueID()
	case rest != nil:
		g.mapColumn("id", id, "Identifies a row, together with partitionKey.")
		g.mapColumn("partitionKey", rest, "The other column of the unique key.")
	default:
		g.mapColumn("id", id, "Unique, so it identifies a row.")
	}
	g.taken[id] = true
	isUnique := func(c *Column) bool { return c.NotNull && len(c.distinctValues()) == len(c.Sample) }
	if c := g.pick(eventIDNames, serves("event_id"), isUnique); c != nil && !eventIDNames.match(id.Name) {
		g.mapColumn("eventID", c, "Named like an event's identity, by which consumers drop duplicates.")
	} else {
		delete(g.taken, c)
		g.mapColumn("eventID", id, "The row's id is also the event's identity, by which consumers drop duplicates.")
	}
	return id
}

// checkPartitionKeys refuses a table that is partitioned by its status or "published" column.
// Relays find a row by its id and partition key, so that key must not change.
func (g *guesser) checkPartitionKeys(s state) error {
	for _, c := range []*Column{s.status, s.mark} {
		if c != nil && slices.Contains(g.table.PartitionKeys, c.Name) {
			return fmt.Errorf("the table cannot work: it is partitioned by %s, which relays write, "+
				"and they find a row by its id and partition key. "+
				"Partition it by a column that never changes, such as the time of the insert, or not at all", c.sql())
		}
	}
	return nil
}

func canBeID(c *Column) bool { return c.NotNull && serves("id")(c) }

// findUniqueID returns the id column of a unique key, and the key's other column if it has two, as
// in a partitioned table. It prefers a key of one column.
func (g *guesser) findUniqueID() (id, rest *Column) {
	for _, key := range g.table.UniqueKeys {
		if c := g.table.column(key[0]); len(key) == 1 && canBeID(c) {
			return c, nil
		}
	}
	for _, key := range where(g.table.UniqueKeys, func(key []string) bool { return len(key) == 2 }) {
		for i := range key {
			id, rest = g.table.column(key[i]), g.table.column(key[1-i])
			if !canBeID(id) || !g.looksLikeID(id) {
				continue
			}
			if rest.NotNull && serves("partition_key")(rest) {
				return id, rest
			}
		}
	}
	return nil, nil
}

func (g *guesser) looksLikeID(c *Column) bool {
	return c.Rising || g.isNamed(idNames)(c) || g.isNamed(eventIDNames)(c)
}

// requireUniqueID chooses an id for a table without a usable unique key. It tells the user to
// create the index, and also the column if none fits.
func (g *guesser) requireUniqueID() *Column {
	found := g.free(func(c *Column) bool {
		// An id must have a different value in every sampled row.
		return canBeID(c) && g.looksLikeID(c) && len(c.distinctValues()) == len(c.Sample)
	})
	id := g.take(slices.Concat(where(found, func(c *Column) bool { return c.Rising }), found))
	var sql []string
	if id == nil {
		id = &Column{Name: ownPrefix + "id", Type: "bigint", NotNull: true, Rising: true}
		sql = append(sql, g.addColumnSQL("id", "bigint GENERATED ALWAYS AS IDENTITY"))
	}
	index := fmt.Sprintf("CREATE UNIQUE INDEX CONCURRENTLY ON %s (%s);", g.table.SQL(), id.sql())
	if keys := g.table.PartitionKeys; len(keys) > 0 {
		index = ddl.WithLockTimeout("CREATE UNIQUE INDEX ON %s (%s, %s);", g.table.SQL(), id.sql(), quoteName(keys[0]))
		g.mapColumn("partitionKey", g.table.column(keys[0]), "The table is partitioned by it.")
	}
	e := columnEntry("id", id.Name, "Relays find a row by a unique index on an integer, uuid or text column, and the table has none.")
	e.Kind, e.SQL = Prerequisite, append(sql, index)
	g.add(e)
	return id
}

// guessSequence maps the column that orders events. An id that rises with every insert needs no
// such entry, except with the presets Debezium and Token, which expect a random id.
func (g *guesser) guessSequence(id *Column) {
	isRising := func(c *Column) bool { return c.Rising && c.NotNull && c.isInteger() }
	if !isRising(id) {
		g.mapOrAdd("sequence", g.take(g.free(isRising)), "seq", "A number that rises with every insert; the id may not.")
	} else if g.isDebezium() || g.preset == settings.PresetToken {
		g.mapColumn("sequence", id, "It rises with every insert.")
	}
}
