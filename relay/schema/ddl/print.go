package ddl

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Print returns a preset's DDL with the indexes and grants for the given use. It honors the options
// Role, Payload and OwnSchema.
func (changes Changes) Print(preset string, table outbox.Table, use facts.Use) (string, error) {
	m, ok := settings.LookupPreset(preset)
	if !ok {
		return "", fmt.Errorf("there is no preset %q", preset)
	}
	use.Preset, use.WakeTrigger = preset, true
	use, err := presetUse(preset, m, use)
	if err != nil {
		return "", err
	}
	return changes.print(facts.Outbox{Table: table, Mapping: m, Use: use})
}

// PrintOutbox returns what schema apply creates for the outbox in an empty database, with the same
// options as Print.
func (changes Changes) PrintOutbox(o facts.Outbox) (string, error) {
	text, err := changes.print(o)
	if err != nil || o.Table.Schema == "public" { // Every database has that schema.
		return text, err
	}
	return "CREATE SCHEMA IF NOT EXISTS " + quoted(o.Table.Schema) + ";\n" + text, nil
}

func (changes Changes) print(o facts.Outbox) (string, error) {
	if err := changes.Validate(); err != nil {
		return "", err
	}
	destinations := changes.ownSchemas().Table(o.Table, sqlstore.DestinationTableName)
	text := changes.essentials(o) + createAll(o.StoreSQL().Indexes(sqlstore.Layout{})[len(baseIndexes(o)):]) + OwnTable(destinations)
	tables := []outbox.Table{o.Table, destinations}
	for _, name := range o.OwnTableNames() {
		tables = append(tables, changes.ownSchemas().Table(o.Table, name))
	}
	text = migrationWithoutWebAccess(text, tables)
	if changes.Role == "" {
		return text, nil
	}
	layout := sqlstore.Layout{OwnTables: sqlstore.OwnTables{OwnSchemas: changes.ownSchemas()}}
	if readsIdentity(o) {
		layout.Sequence.Name = identitySequence(o).SQL()
	}
	grants := Grants(o, changes.Role, layout) + GrantOwnTable(o.Table, destinations, changes.Role)
	return text + "\n" + strings.Join(Distinct(strings.SplitAfter(grants, "\n")), ""), nil
}

func (changes Changes) essentials(o facts.Outbox) string {
	text := createTable(o, changes.Payload, identitySequence(o), nil) + createAll(baseIndexes(o))
	if o.Use.NeedsWakeTrigger() {
		text += WakeTrigger(o.Table)
	}
	if changes.OwnSchema {
		text += createOwnSchema
	}
	var own []string
	for _, name := range slices.Backward(o.OwnTableNames()) {
		own = append(own, OwnTable(changes.ownSchemas().Table(o.Table, name)))
	}
	return text + strings.Join(own, "")
}

func createAll(indexes []sqlstore.Index) string {
	var text strings.Builder
	for _, index := range indexes {
		text.WriteString(index.Create + "\n")
	}
	return text.String()
}

// presetUse adds a preset's defaults to use. It fails if use asks for a feature that the preset
// does not support.
func presetUse(preset string, m outbox.Mapping, use facts.Use) (facts.Use, error) {
	switch {
	case m.ByShard() && use.Order.ByPriority:
		return use, fmt.Errorf("preset %s has no priorities: use a preset with a status column, such as Relayfleet", preset)
	case m.ByShard():
		use.Order.ByKey, use.Retention = true, cmp.Or(use.Retention, &sqlstore.Retention{})
	case use.ExactlyOnce:
		return use, fmt.Errorf("delivery ExactlyOnce needs claims by shard, and preset %s keeps its claims in rows: "+
			"use preset Queue", preset)
	}
	return use, nil
}

// ownSchemas returns the schema of each relayfleet_* table in printed DDL. nil means the outbox's
// schema.
func (changes Changes) ownSchemas() sqlstore.OwnSchemas {
	if !changes.OwnSchema {
		return nil
	}
	schemas := sqlstore.OwnSchemas{}
	for name := range facts.OwnPrivileges {
		schemas[name] = outbox.OwnSchema
	}
	return schemas
}

// baseIndexes returns the indexes that relays need without optional features such as ordering or
// retention. They are always the first entries of StoreSQL().Indexes.
func baseIndexes(o facts.Outbox) []sqlstore.Index {
	o.Use = facts.Use{Order: sqlstore.Order{OrdersTable: o.Use.Order.OrdersTable}} // It changes the indexes, and adds none.
	return o.StoreSQL().Indexes(sqlstore.Layout{})
}
