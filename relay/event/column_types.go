package event

// ColumnTypes describes the columns of an event's key and payload. Kafka Connect's converters write
// a value by its column's type.
type ColumnTypes struct{ Key, Payload ColumnType }

// ColumnType has the type, nullability and default of a column.
type ColumnType struct {
	// Name is the base type without a length, as PostgreSQL's format_type names it.
	Name    string
	NotNull bool
	// Default is the expression of the column's default, or empty.
	Default string
}
