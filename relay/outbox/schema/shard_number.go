package schema

import (
	"context"
	"fmt"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox"
)

// addNumber extends the fix for missing columns by the rising number. An identity column would rewrite the table.
func (r *checkRun) addNumber(ctx context.Context, f *Finding) error {
	if err := r.checkUniqueID(ctx); err != nil || r.blocked() { // The backfill finds each row by its id.
		return err
	}
	name, err := r.freeName(ctx, r.table.Schema, truncateName(r.table.Name+"_"+r.mapping.Sequence, "_seq"))
	if err != nil {
		return err
	}
	type writers struct {
		Owner  string
		Others []string
	}
	roles, err := queryRow[writers](ctx, r, r.render("check_writers", nil), r.tableOID())
	f.Advice += "; schema apply adds them and numbers the existing rows while writers go on"
	f.Statements = append(f.Statements, renderDDL("add_number.sql", fragments{
		"Table": r.table.SQL(), "Column": quoted(r.mapping.Sequence), "Sequence": name.SQL(), "SequenceName": literal(name.SQL()),
		"Owner": roles.Owner, "Writers": list(roles.Others),
	}))
	f.Statements = append(f.Statements, r.backfillStatements()...)
	return err
}

// canAddNumber excludes a partition, which cannot have a column of its own.
func (r *checkRun) canAddNumber() bool {
	return r.mapping.ByShard() && r.mapping.Order() != r.mapping.ID && !r.relation.IsPartition
}

// backfillStatements can be repeated after an interruption. The validated constraint spares SET NOT NULL a scan under its lock.
func (r *checkRun) backfillStatements() []string {
	m := r.mapping
	alter, column, check := "ALTER TABLE "+r.table.SQL(), quoted(m.Sequence), quoted("relayfleet_numbered")
	values := fragments{"Table": r.table.SQL(), "Column": column, "ID": quoted(m.ID), "Created": quoted(m.CreatedAt), "Partition": ""}
	if m.PartitionKey != "" {
		values["Partition"] = quoted(m.PartitionKey)
	}
	return []string{
		doBlock("backfill", values),
		fmt.Sprintf("%s DROP CONSTRAINT IF EXISTS %s, ADD CONSTRAINT %[2]s CHECK (%s IS NOT NULL) NOT VALID;", alter, check, column),
		fmt.Sprintf("%s VALIDATE CONSTRAINT %s;", alter, check),
		fmt.Sprintf("%s ALTER %s SET NOT NULL;\n%[1]s DROP CONSTRAINT %[3]s;", alter, column, check),
	}
}

// reportNumberProblem adds the remedy for a column that does not rise with every insert.
func (r *checkRun) reportNumberProblem(ctx context.Context, problem *outbox.Problem) (err error) {
	f := Finding{Code: problem.Code, Severity: Blocking, Details: problem.Details, Message: problem.Error()}
	number, sequence := r.mapping.Order(), r.layout.Sequence
	switch {
	case !r.mapping.ByShard():
		f.Advice = "change the column, or turn off ordering"
	case r.canAddNumber() && !r.layout.Shape[number].NotNull && strings.HasPrefix(r.column(number).Default, "nextval("):
		err = r.checkUniqueID(ctx)
		f.Advice = "number the remaining rows and forbid NULL; schema apply does it while writers go on"
		f.Statements, f.additive = r.backfillStatements(), !r.blocked()
	case sequence.Increment > 0 && (sequence.Cache > 1 || sequence.Cycles):
		f.Advice = "change the sequence, or set ordering.mode to None"
		f.Statements = []string{"ALTER SEQUENCE " + sequence.Name + " CACHE 1 NO CYCLE;"}
	default:
		f.Advice = "change the column, or map columns.sequence to a new name: schema apply adds that column while writers go on"
	}
	r.addFinding(f)
	return err
}
