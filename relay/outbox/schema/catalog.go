package schema

import "embed"

//go:embed sql/*.sql
var catalogue embed.FS

// question is the text of a file of the folder catalogue.
func question(name string) string {
	text, err := catalogue.ReadFile("sql/" + name + ".sql")
	if err != nil {
		panic("schema: no file " + name) // Names are constants of this package.
	}
	return string(text)
}

// The answers of the questions of the same names.
type (
	relation struct {
		OID                                              int64
		Partitioned, IsPartition, RowSecurity, MayDelete bool
		// Root is the table whose columns can be altered: not a partition.
		Root     string
		Children []string
	}
	column struct {
		Name, Type          string
		Generated, Identity bool
	}
	check struct {
		Name, Expression string
		Validated        bool
		Columns          []string
		DefinedOn        string
	}
	index struct {
		Name          string
		Valid, Unique bool
		Method        string
		Keys          []string
		Options       []int32
		Predicate     string
		Columns       []string
	}
	leaf struct {
		Schema, Name                 string
		Level                        int32
		Vacuumed                     bool
		Scale, Threshold             float64
		Inserted, Updated, Deleted   int64
		Unlogged, ReferencesUnlogged bool
	}
	holder struct {
		Kind, Name   string
		Transactions int64
		Seconds      float64
	}
)
