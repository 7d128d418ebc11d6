package facts

import (
	"context"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// This file has the evidence on whether a missing column or table was dropped, so that Apply may
// restore it, or may exist under another name (guarantee I17).

// OwnPrefix starts the name of each column that schema suggest or a recipe adds for relays. It
// keeps them apart from the application's columns.
const OwnPrefix = "relay_"

// InterimPrefix begins the name that printed SQL and the recipes give a new column until they have
// filled it.
const InterimPrefix = OwnPrefix + "new_"

// InterimSentAt is the name of a new sentAt until the published rows have been marked in it.
const InterimSentAt = InterimPrefix + "sent_at"

// contentRoles are the parts of a record that Apply can add as empty columns.
var contentRoles = []string{"key", "topic", "headers", "content_type"}

// Losses is the row of check_lost_column.sql.
type Losses struct {
	// DroppedColumns counts the columns dropped since the table was created or restored.
	DroppedColumns int
	// NewerColumns were added later than all of those.
	NewerColumns []string
	WasPrepared  bool
}

// HasLostColumn says that the table has been prepared for relays, and has had a column dropped.
func (l Losses) HasLostColumn() bool { return l.WasPrepared && l.DroppedColumns > 0 }

// IsGeneratedByRecipe says whether the column is named like relay_key, which computes a part of the
// record from other columns. Only the user knows its expression.
func IsGeneratedByRecipe(mapped settings.MappedColumn) bool {
	return strings.HasPrefix(mapped.Column, OwnPrefix) && slices.Contains(contentRoles, mapped.Role)
}

// MayBeKey says whether an application may keep its keys in a column of this type. That includes
// two types which relays read only through a generated column.
func MayBeKey(columnType string) bool {
	return slices.Contains(outbox.SupportedTypes("key"), columnType) || columnType == "numeric" || columnType == "citext"
}

// WasComplete says whether the table once had all columns that relays needed. A recorded choice of
// rows does not show that, because Apply records it first and may then be interrupted.
func (f Facts) WasComplete() bool {
	hasLostTheRest := f.Losses.HasLostColumn() && f.MayHaveDroppedAllMissing()
	return f.IsServed() || f.HasRelayIndexes() || hasLostTheRest
}

// MayHaveDroppedAllMissing is false if more columns are missing than the table has ever lost.
func (f Facts) MayHaveDroppedAllMissing() bool { return f.Losses.DroppedColumns >= len(f.Planned) }

// MissingInputs returns the roles, such as "key", for which Apply could add a column although the
// application may fill another one.
func (f Facts) MissingInputs() (roles []string) {
	for _, mapped := range f.Mapping.MappedColumns() {
		if f.IsPlanned(mapped.Column) && f.isInput(mapped) {
			roles = append(roles, mapped.Role)
		}
	}
	return roles
}

// isInput says whether the application may fill the column with a value that decides what is sent,
// where, or when.
func (f Facts) isInput(mapped settings.MappedColumn) bool {
	if f.WasComplete() && strings.HasPrefix(mapped.Column, OwnPrefix) {
		return false
	}
	if f.changesKindOfClaims() { // The other kind needs columns that the table has never had.
		return mapped.Role == "key"
	}
	switch mapped.Role {
	case "created_at":
		return f.Use.Preset != string(settings.PresetDebezium) // Its records have no header created-at.
	case "sequence":
		return f.WasComplete()
	case "priority", "next_attempt_at": // Only claims in rows have priorities, and wait for a due time.
		return f.WasComplete() && !f.Mapping.ByShard()
	}
	return slices.Contains(contentRoles, mapped.Role)
}

// changesKindOfClaims says whether the settings claim by shard and all indexes are for claims in
// rows, or the reverse.
func (f Facts) changesKindOfClaims() bool {
	byShard, inRows := f.indexedClaims()
	return byShard != inRows && byShard != f.Mapping.ByShard()
}

// IsStrippedByORM says whether a migration has dropped the relays' state columns. It has then
// dropped whatever its model lacks, including the empty topic and headers that Apply once added.
func (f Facts) IsStrippedByORM() bool {
	lacksState := slices.ContainsFunc(f.Mapping.MappedColumns(), func(mapped settings.MappedColumn) bool {
		return f.IsPlanned(mapped.Column) && slices.Contains(outbox.WrittenColumns(f.Mapping), mapped.Column) && !f.isInput(mapped)
	})
	lacksIndexes := !f.HasRelayIndexes() || f.IsPlanned(f.Mapping.NextAttemptAt)
	return lacksState && lacksIndexes && f.WasServed() && f.MayHaveDroppedAllMissing()
}

// IsIndexedKey says whether an index of the relays has the hash of the column, which therefore is
// or was the key.
func (f Facts) IsIndexedKey(name string) bool {
	return slices.ContainsFunc(f.Indexes, func(i Index) bool {
		return i.isOnHash() && f.IsBuiltFor(i, f.Mark()) && slices.Index(f.inputsOf(i.Keys[0]), quoted(name)) == 0
	})
}

// FindMovedTable returns today's name of the table that relays have served under the name in the
// settings, if it still exists. A restore can give its OID to any table, so that table must also
// have the relays' indexes.
func FindMovedTable(ctx context.Context, db *Session, f Facts) (_ outbox.Table, isFound bool, _ error) {
	if !f.Crashes().IsUsable() {
		return outbox.Table{}, false, nil
	}
	found, err := QueryRows[struct {
		outbox.Table
		OID uint32
	}](ctx, db, f.Render("check_moved_table", nil))
	if len(found) == 0 {
		return outbox.Table{}, false, err
	}
	f.Relation.OID = found[0].OID
	f.Indexes, err = QueryRows[Index](ctx, db, f.Render("check_indexes", nil), f.TableOID())
	return found[0].Table, f.HasRelayIndexes(), err
}
