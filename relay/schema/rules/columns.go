package rules

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema/ddl"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Columns reports each mismatch between the table and the mapping, with its remedy.
func Columns(ctx context.Context, db *facts.Session, f facts.Facts) (all []Finding, err error) {
	for _, mismatch := range f.Problems {
		found := Finding{Code: mismatch.Code, Severity: Blocking, Details: mismatch.Details, Message: mismatch.Error()}
		switch mismatch.Code {
		case problem.ColumnsMissing:
			found, err = judgeMissing(ctx, db, f, found)
			if err != nil {
				return nil, err
			}
		case problem.ColumnsMistyped:
			found = adviseMistyped(f, found)
		case problem.PermissionDenied:
			found = adviseGrants(f, found)
		}
		all = append(all, found)
	}
	return all, nil
}

// judgeMissing decides whether Apply may add the missing columns, and completes their finding.
func judgeMissing(ctx context.Context, db *facts.Session, f facts.Facts, found Finding) (Finding, error) {
	if isLost, err := hasLostMark(ctx, db, f); isLost || err != nil {
		return adviseLostMark(f, found), err
	}
	if f.Mapping.ByShard() && f.IsPlanned(f.Mapping.SentAt) && f.HasColumn(facts.InterimSentAt) {
		found.Details, found.Advice = append([]string{problem.DetailMarkUnfinished}, found.Details...), problem.UnfinishedMarkAdvice
		return found, nil
	}
	candidates := inputCandidates(f)
	isForStatus := f.Caller.IsOwner || (f.Caller.IsRelay && f.WasComplete())
	if len(candidates) > 0 && isForStatus {
		found.Details = candidateDetails(f, candidates)
	}
	found = adviseMissing(f, found, candidates)
	if f.NeedsRetentionPolicy {
		return askForRetention(found), nil
	}
	if len(candidates["sequence"]) > 0 {
		return found, nil
	}
	return withNumber(ctx, db, f, found)
}

// RetentionQuestion asks what relays should do with the rows of a table that is new to them.
const RetentionQuestion = "the table's rows may be your application's history, so set retention.policy in the OutboxRelay, " +
	"or in a settings file that you pass with --config: " + problem.RetentionChoices

// askForRetention puts that question before the advice on missing columns. The status only shows it
// once the mapping fits.
func askForRetention(found Finding) Finding {
	if found.additive {
		found.Details = []string{problem.DetailRetention}
	}
	found.Advice = RetentionQuestion + ". After that, " + found.Advice
	return found
}

func adviseMissing(f facts.Facts, found Finding, candidates map[string][]string) Finding {
	var added, required, requiredRoles, optional, advice []string
	for _, mapped := range f.Mapping.MappedColumns() {
		if f.HasColumn(mapped.Column) {
			continue
		}
		if names := candidates[mapped.Role]; len(names) > 0 {
			advice = append(advice, adviseCandidates(f, mapped, names))
			continue
		}
		if facts.IsGeneratedByRecipe(mapped) {
			requiredRoles = append(requiredRoles, mapped.Role)
			advice = append(advice, fmt.Sprintf("schema apply does not add %s, because that name is for a generated column: "+
				"add it with its expression, or correct mapping.%s", quoted(mapped.Column), outbox.SettingOf(mapped.Role)))
			continue
		}
		if !f.IsPlanned(mapped.Column) {
			requiredRoles = append(requiredRoles, mapped.Role)
			required = append(required, fmt.Sprintf("%s (%s: %s)",
				quoted(mapped.Column), outbox.SettingOf(mapped.Role), list(outbox.SupportedTypes(mapped.Role))))
		} else if !slices.Contains(added, mapped.Column) {
			added = append(added, mapped.Column)
		}
		if isOptional(f.Mapping, mapped.Role) {
			optional = append(optional, outbox.SettingOf(mapped.Role)+`: ""`)
		}
		if similar := similarColumn(f, mapped.Column); similar != "" {
			advice = append(advice, fmt.Sprintf("the table has %s: set %s to it if that is the right column",
				quoted(similar), outbox.SettingOf(mapped.Role)))
		}
	}
	if len(required) > 0 {
		advice = append(advice, "the application must fill "+list(required)+" before a relay runs: "+
			"map each to a column that it fills, or add it")
	}
	if len(added) > 0 {
		advice = append(advice, "schema apply adds "+list(added)+" unless you map them to others")
	}
	if len(optional) > 0 {
		advice = append(advice, "to do without a column, set "+list(optional))
	}
	found.additive = len(requiredRoles) == 0 && len(candidates) == 0
	found.Advice, found.Statements = strings.Join(advice, "; "), ddl.AddColumns(f, added...)
	if !found.additive && f.Losses.HasLostColumn() {
		found.Advice = problem.DroppedColumnAdvice + "; otherwise " + found.Advice
	}
	if f.Caller.IsOwner && len(requiredRoles) > 0 && len(candidates) == 0 { // Name only the columns that stop Apply.
		found.Details = ddl.Distinct(requiredRoles)
	}
	return found
}

// withNumber extends the fix for missing columns by the column that orders events, if that is one
// of them.
func withNumber(ctx context.Context, db *facts.Session, f facts.Facts, found Finding) (Finding, error) {
	if !f.IsPlanned(f.Mapping.Sequence) || !canBackfill(f) {
		return found, nil
	}
	statements, sequence, err := ddl.AddNumber(ctx, db, f)
	found.Advice += "; schema apply numbers the existing rows while writers go on"
	found.Statements = append(found.Statements, statements...)
	if f.Use.Order.ByKey {
		found.newSequence = sequence
	}
	return found, err
}

// similarColumn finds an unmapped column in another spelling, as "createdAt" for created_at.
func similarColumn(f facts.Facts, name string) string {
	plain := func(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", "")) }
	for _, c := range f.UnmappedColumns() {
		if plain(c.Name) == plain(name) {
			return c.Name
		}
	}
	return ""
}

func adviseMistyped(f facts.Facts, found Finding) Finding {
	var columns, advice []string
	for _, mapped := range f.Mapping.MappedColumns() {
		types := outbox.SupportedTypes(mapped.Role)
		if !f.HasColumn(mapped.Column) || slices.Contains(types, f.Layout.Columns[mapped.Column].Type) {
			continue
		}
		columns = append(columns, fmt.Sprintf("%s is %s, and %s takes %s",
			quoted(mapped.Column), f.Column(mapped.Column).Type, outbox.SettingOf(mapped.Role), list(types)))
		advice = append(advice, mistypedAdvice(f.Mapping, mapped))
	}
	found.Message = "columns have an unsupported type: " + strings.Join(columns, "; ")
	found.Advice = strings.Join(advice, "; ")
	return found
}

// mistypedAdvice says how to fix a column of an unsupported type. Changing the type comes last,
// because the application's INSERT may depend on it.
func mistypedAdvice(m outbox.Mapping, mapped settings.MappedColumn) string {
	advice := "map " + outbox.SettingOf(mapped.Role) + " to a generated column that converts the value"
	_, isAddable := facts.AddableColumns[mapped.Role]
	isContent := slices.Contains([]string{"topic", "key", "headers", "content_type", "priority"}, mapped.Role)
	switch {
	case isAddable && !isContent:
		advice = "map " + outbox.SettingOf(mapped.Role) + " to a new name, which schema apply adds"
	case mapped.Role == "status", mapped.Role == "id", mapped.Role == "partition_key":
		advice = "map " + outbox.SettingOf(mapped.Role) + " to another column"
	}
	if isOptional(m, mapped.Role) {
		advice += `, or to ""`
	}
	return advice + ", or change the type of " + quoted(mapped.Column)
}

func adviseGrants(f facts.Facts, found Finding) Finding {
	found.Advice = "grant the missing privileges"
	for _, name := range outbox.WrittenColumns(f.Mapping) {
		if !f.HasColumn(name) && !f.IsPlanned(name) { // The statement would fail.
			return found
		}
	}
	grant := ddl.GrantTable(f.Outbox, f.Server.Role)
	if f.Audit().Exists {
		grant += ddl.GrantOwnTables(f.Table, f.Layout.OwnTables, f.Server.Role, f.Audit().Name)
	}
	found.Statements = []string{grant}
	return found
}

// isOptional says whether a mapping may leave the role out.
func isOptional(m outbox.Mapping, role string) bool {
	isAlwaysOptional := slices.Contains([]string{"topic", "key", "headers", "content_type", "partition_key"}, role)
	isOptionalInRows := slices.Contains([]string{"attempts", "created_at", "sent_at", "failed_at", "last_error"}, role)
	return isAlwaysOptional || (isOptionalInRows && !m.ByShard())
}

// FilterValues finds a value that would make every statement fail, such as an unknown label of an
// enum.
func FilterValues(f facts.Facts) []Finding {
	if len(f.InvalidFilterValues) == 0 {
		return nil
	}
	column := f.Column(f.Mapping.Filter.Column)
	return []Finding{{
		Code: problem.ColumnsMistyped, Severity: Blocking, Details: []string{"filter"}, Advice: "correct mapping.filter.values",
		Message: fmt.Sprintf("%s is %s, which cannot hold %s of the filter",
			quoted(column.Name), column.Type, list(facts.Literals(f.InvalidFilterValues))),
	}}
}

// StateColumns checks that the columns that relays write, such as sent_at, start as NULL in a new
// row, as claims by shard require. A boolean may start as false instead.
func StateColumns(f facts.Facts) []Finding {
	var roles, columns, statements []string
	markAdvice := ""
	for _, mapped := range f.Mapping.MappedColumns() {
		c, shape := f.Column(mapped.Column), f.Layout.Columns[mapped.Column]
		if !isWritten(f, c.Name) || !f.Usable(c.Name) {
			continue
		}
		changes, isBlank := changesForNull(c, shape), c.Default == "" && !shape.NotNull && !shape.DomainNotNull
		if f.Layout.Columns.IsFlag(c.Name) && !c.Generated {
			changes, isBlank = []string{"SET DEFAULT false"}, c.Default != "true" && c.Default != ddl.InterimFlagDefault
		}
		if isBlank {
			continue
		}
		roles, columns = append(roles, mapped.Role), append(columns, c.Name)
		if c.Name == f.Mapping.SentAt && len(changes) > 0 {
			statements = append(statements, ddl.ClearMark(f, changes))
			markAdvice = ". If your application writes " + quoted(c.Name) + " with the insert, map another column. " +
				"Otherwise stop any other publisher, replace YOUR CONDITION with one that holds for the rows that were never sent, " +
				"and run the SQL outside a transaction"
			continue
		}
		for _, change := range changes {
			statements = append(statements, fmt.Sprintf("ALTER TABLE %s ALTER %s %s;", f.Relation.Root, quoted(c.Name), change))
		}
	}
	if len(roles) == 0 {
		return nil
	}
	return []Finding{{
		Code: problem.ColumnsUnwritable, Severity: Blocking, Details: roles, Statements: statements,
		Message: "claims by shard need NULL in the state columns of a new row, " +
			"but these are generated, refuse NULL or have a default: " + list(columns),
		Advice: "map them to new names, which schema apply adds, or make them ordinary nullable columns without a default. " +
			"Check the existing rows first: " +
			"relays publish those, and only those, in which neither " +
			quoted(f.Mapping.SentAt) + " nor " + quoted(f.Mapping.FailedAt) + " is set" + markAdvice,
	}}
}

func isWritten(f facts.Facts, column string) bool {
	return slices.Contains(outbox.WrittenColumns(f.Mapping), column)
}

func changesForNull(c facts.Column, shape outbox.Column) (changes []string) {
	switch {
	case shape.Virtual != "" || shape.DomainNotNull: // Views and other columns may depend on these.
		return nil
	case c.Generated:
		changes = append(changes, "DROP EXPRESSION")
	case c.Identity:
		changes = append(changes, "DROP IDENTITY")
	case shape.Domain: // Without a default of its own, the column has the domain's.
		changes = append(changes, "SET DEFAULT NULL")
	case c.Default != "":
		changes = append(changes, "DROP DEFAULT")
	}
	if shape.NotNull {
		changes = append(changes, "DROP NOT NULL")
	}
	return changes
}

// ClaimColumns checks that the columns that claims in rows update are writable. The lease and the
// token must also allow NULL: recording an outcome clears the lease, and a retry clears both.
func ClaimColumns(f facts.Facts) []Finding {
	var roles, columns, statements []string
	for _, mapped := range f.Mapping.MappedColumns() {
		if !isWritten(f, mapped.Column) {
			continue
		}
		c, shape := f.Column(mapped.Column), f.Layout.Columns[mapped.Column]
		alter := fmt.Sprintf("ALTER TABLE %s ALTER %s ", f.Relation.Root, quoted(c.Name))
		needsNull := mapped.Role == "lease_until" || mapped.Role == "claim_token"
		switch {
		case shape.Virtual != "" || (needsNull && shape.DomainNotNull):
			// A virtual column or a NOT NULL domain is reported without a statement to fix it,
			// because views and other columns may depend on it.
		case c.Generated:
			statements = append(statements, alter+"DROP EXPRESSION;")
		case c.Identity:
			statements = append(statements, alter+"SET GENERATED BY DEFAULT;")
		case needsNull && shape.NotNull:
			statements = append(statements, alter+"DROP NOT NULL;")
		default:
			continue
		}
		roles, columns = append(roles, mapped.Role), append(columns, c.Name)
	}
	if len(roles) == 0 {
		return nil
	}
	return []Finding{{
		Code: problem.ColumnsUnwritable, Severity: Blocking, Details: roles, Statements: statements,
		Message: "columns that a claim and a settle write are generated, or refuse NULL: " + list(columns),
		Advice:  "make them writable: replace a virtual column by an ordinary one, and a domain that refuses NULL by its base type",
	}}
}

const forbidNullAdvice = "find such rows, correct them, and forbid NULL; each statement reads the table once under a lock"

// NullableColumns warns of nullable columns in which NULL would hide a row from claims, break its
// attempt count or leave its event without an id.
func NullableColumns(ctx context.Context, db *facts.Session, f facts.Facts) ([]Finding, error) {
	required := []string{"status", "next_attempt_at", "generation", "attempts", "event_id"}
	effect := "A row without status or due time is never claimed, and one without an identity is refused"
	if f.Mapping.ByShard() {
		required, effect = []string{"event_id"}, "A row without an identity is refused"
	}
	roles, columns, statements, err := findNullable(ctx, db, f, f.Filter(), required...)
	if len(roles) == 0 {
		return nil, err
	}
	advice := forbidNullAdvice
	if f.Filter() != "" {
		advice = "correct such rows of the filter, and let the application fill the columns"
	}
	return []Finding{{
		Code: problem.ColumnsNullable, Severity: Warning, Details: roles, Statements: statements,
		Message: "columns may be NULL: " + list(columns) + ". " + effect, Advice: advice,
	}}, nil
}

// findNullable finds the nullable columns among the required mapping roles, such as "status", and
// returns statements that fix them. With a filter, it reports only columns that are NULL in a
// matching row, and proposes no NOT NULL, which would also affect rows outside the filter.
func findNullable(
	ctx context.Context, db *facts.Session, f facts.Facts, filter string, required ...string,
) (roles, columns, statements []string, err error) {
	for _, mapped := range f.Mapping.MappedColumns() {
		c := f.Layout.Columns[mapped.Column]
		if !slices.Contains(required, mapped.Role) || c.NotNull || c.DomainNotNull {
			continue
		}
		name, value, foundNull := quoted(mapped.Column), nullReplacement(f, mapped), false
		if value == "" || filter != "" {
			foundNull, err = hasNull(ctx, db, f, mapped.Column, filter)
			if err != nil {
				return nil, nil, nil, err
			}
		}
		if filter != "" && !foundNull {
			continue
		}
		roles, columns = append(roles, mapped.Role), append(columns, mapped.Column)
		if value != "" {
			update := fmt.Sprintf("UPDATE %s SET %s = %s WHERE %s;", f.Target(), name, value, facts.And(name+" IS NULL", filter))
			statements = append(statements, update)
		}
		if filter == "" && !foundNull { // Otherwise rows lack a value that only the application knows.
			statements = append(statements, fmt.Sprintf("ALTER TABLE %s ALTER %s SET NOT NULL;", f.Target(), name))
		}
	}
	return roles, columns, statements, nil
}

// nullReplacement returns an SQL value that can safely replace NULL in a mapped column, or "" if
// there is none.
func nullReplacement(f facts.Facts, mapped settings.MappedColumn) string {
	switch now := f.Layout.Columns.Stamp(mapped.Column); mapped.Role {
	case "generation", "attempts":
		return "0"
	case "next_attempt_at", "failed_at":
		return now
	case "lease_until":
		return now + " + interval '15 minutes'"
	}
	return ""
}

func hasNull(ctx context.Context, db *facts.Session, f facts.Facts, name, condition string) (bool, error) {
	return db.QueryBool(ctx, f.Render("check_nulls", facts.Fragments{"Column": quoted(name), "Condition": facts.And(condition)}))
}
