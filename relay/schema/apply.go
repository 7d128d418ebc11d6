package schema

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema/ddl"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
	"github.com/relayfleet/relayfleet/relay/schema/rules"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Apply adds the missing table, columns, constraints, indexes, autovacuum settings and wake-up
// trigger, and reports the remaining findings. It plans first, and changes nothing if
// Report.Refusal is not nil. It drops only invalid indexes, and changes rows only to give them a
// missing number or to skip them. Runs for one database take turns. The DB must connect as the
// table's owner.
func (c *Checker) Apply(ctx context.Context, changes Changes) (Report, error) {
	if err := changes.Validate(); err != nil {
		return Report{}, err
	}
	pooled, err := c.db.Pool().Acquire(ctx)
	if err != nil {
		return Report{}, c.db.HandleError(err)
	}
	conn := pooled.Hijack() // The lock and the timeouts end with the session.
	defer postgres.CloseSession(ctx, conn)
	if !changes.DryRun {
		if err := ddl.Lock(ctx, conn); err != nil {
			return Report{}, fmt.Errorf("wait for another schema apply: %w", c.db.HandleError(err))
		}
	}
	found, plan, err := c.plan(ctx, changes)
	if err != nil {
		return found, checkError(err)
	}
	if err := plan.Apply(ctx, c.db, conn, changes); err != nil || changes.DryRun || len(plan.Statements) == 0 {
		return found, err
	}
	return c.CheckAll(ctx)
}

// AdminConfig adapts a relay's configuration for Apply. It connects with another role's URI, and
// allows statements enough time to build an index.
func AdminConfig(c postgres.Config, uriFile string) postgres.Config {
	const aDay = 24 * time.Hour
	c.URIFile, c.StatementTimeout, c.LockTimeout = uriFile, aDay, ddl.LockTimeout
	c.Host, c.Port, c.Name, c.Username, c.UsernameFile, c.PasswordFile = "", 0, "", "", "", "" // The URI replaces them.
	c.TLS.CertificateFile, c.TLS.PrivateKeyFile, c.Identity = "", "", nil                      // They identify the relay's role.
	c.ApplicationName, c.Pooling, c.MaxConnections = "relayfleet schema", settings.PoolingSession, 4
	return c
}

// plan runs all rules and collects the statements that fix their findings. The plan is empty if
// there is a blocking finding that only the user can fix.
func (c *Checker) plan(ctx context.Context, changes Changes) (Report, ddl.Plan, error) {
	var plan ddl.Plan
	caller := facts.Caller{IsOwner: true, PrefersOwnSchema: changes.OwnSchema, RelayRole: changes.Role}
	found, err := c.run(ctx, caller, func(ctx context.Context, r *run) {
		if changes.ExistingRows == SkipRows && !c.outbox.Mapping.ByShard() {
			r.err = errors.New("--existing-rows skip is for claims by shard: in rows, relays publish the rows that have the status ready")
			return
		}
		r.changes = changes
		c.checkAll(ctx, r)
		switch {
		case r.err != nil:
		case slices.ContainsFunc(r.findings, Finding.NeedsUser):
			dropAdditiveStatements(r.findings)
		default:
			p := planner{db: r.db, facts: r.facts, findings: r.findings, changes: changes}
			r.err = p.planAll(ctx)
			plan = p.Plan
		}
		plan.Notes = append(plan.Notes, failedRowNotes(ctx, r.db, r.facts)...)
	})
	return found, plan, err
}

// dropAdditiveStatements removes from the findings the statements that Apply would have run. When
// Apply refuses to change a table, its report then shows only the SQL that the user must run.
func dropAdditiveStatements(findings []Finding) {
	for i, f := range findings {
		if f.IsAdditive() || f.Code == problem.ColumnsMissing {
			findings[i].Statements = nil
		}
	}
}

// planner builds the plan for a table whose blocking findings Apply can all fix.
type planner struct {
	db       *facts.Session
	facts    facts.Facts
	findings []Finding
	changes  Changes
	// altered are the existing tables that get new columns.
	altered []outbox.Table
	ddl.Plan
}

func (p *planner) planAll(ctx context.Context) error {
	p.note(p.facts.PlacementNotes...)
	payload := p.facts.Layout.Columns[p.facts.Mapping.Payload].Type
	wantsOtherPayloadType := p.changes.Payload != "" && payload != "" && payload != p.changes.Payload
	if wantsOtherPayloadType {
		p.note("the table exists, so its payload stays " + payload)
	}
	if err := p.planFixes(ctx); err != nil {
		return err
	}
	if err := p.noteOutdatedIndexes(ctx); err != nil {
		return err
	}
	p.planAuditColumn()
	if err := p.planGrants(ctx); err != nil {
		return err
	}
	p.planDestinations()
	if err := p.planWakeTrigger(ctx); err != nil {
		return err
	}
	p.findPublications(ctx)
	return nil
}

// note adds the sentences that are not empty to the plan's notes for the user.
func (p *planner) note(sentences ...string) {
	for _, sentence := range sentences {
		if sentence != "" {
			p.Notes = append(p.Notes, sentence)
		}
	}
}

// planFixes adds the statements of the additive findings to the plan. For claims by shard it also
// adds those that deal with the existing rows.
func (p *planner) planFixes(ctx context.Context) error {
	var fixes []string
	for _, f := range p.findings {
		for _, statement := range f.Statements {
			if f.IsAdditive() && !strings.HasPrefix(statement, "UPDATE ") {
				fixes = append(fixes, statement)
			}
		}
	}
	switch {
	case !p.facts.Mapping.ByShard():
	case p.facts.Exists():
		first, err := p.planExistingRows(ctx, len(fixes) > 0)
		if err != nil {
			return err
		}
		if len(first) == 0 && p.facts.HasNewRetention() { // It comes first, because nothing asks again once the columns exist.
			first = append(ddl.CreateOwnTable(p.facts.Crashes()), ddl.RecordAdoption(p.facts, p.facts.Adoption.State))
		}
		fixes = append(first, fixes...)
	case p.changes.ExistingRows != "" || p.facts.HasNewRetention(): // Without a record, a rerun would skip rows inserted since.
		fixes = append(fixes, ddl.RecordAdoption(p.facts, p.changes.ExistingRows))
	}
	p.Statements = ddl.Distinct(fixes)
	if len(p.facts.Planned) > 0 {
		p.altered = append(p.altered, p.facts.Table)
	}
	return nil
}

// planExistingRows handles --existing-rows for a table that is new to claims by shard. It notes
// which rows relays will publish, and returns the statements that carry out and record the user's
// choice. These run before the fixes, so that rows inserted during a slow fix are not skipped.
func (p *planner) planExistingRows(ctx context.Context, hasFixes bool) ([]string, error) {
	f, choice := p.facts, p.changes.ExistingRows
	isDecided, err := p.areRowsDecided(ctx)
	if err != nil {
		return nil, err
	}
	if isDecided {
		return nil, p.noteDecidedRows(ctx)
	}
	if choice == "" && f.IsOfEarlierVersion() {
		return nil, nil
	}
	if err := p.noteRows(ctx, choice); err != nil {
		return nil, err
	}
	// A previous publisher may have marked its published rows in a column that is not mapped. The
	// rule History has looked for such a column and found none. The first apply that changes the
	// table records this result, so that later checks need stronger evidence to block relays.
	needsCheckRecorded := hasFixes && f.Adoption.State == "" && len(f.UnmappedColumns()) > 0
	if choice == "" && !needsCheckRecorded {
		return nil, nil
	}
	statements, record := ddl.CreateOwnTable(f.Crashes()), ddl.RecordAdoption(f, cmp.Or(choice, facts.AdoptionChecked))
	if choice == SkipRows {
		return append(statements, ddl.SkipExistingRows(f)...), nil
	}
	if choice == PublishRows { // A recorded choice without the column means that the column was lost.
		statements = append(statements, ddl.AddColumns(f, f.Mapping.SentAt)...)
	}
	return append(statements, record), nil
}

// areRowsDecided says whether it is already decided what becomes of the existing rows. That is so
// if the user has chosen before, or if relays serve the table and the rule History finds nothing.
func (p *planner) areRowsDecided(ctx context.Context) (bool, error) {
	switch {
	case p.facts.Adoption.IsChosen():
		return true, nil
	case !p.facts.IsServed():
		return false, nil
	case p.changes.ExistingRows == "": // The rule History has run, and has found nothing.
		return true, nil
	}
	hasHistory, err := rules.HasHistory(ctx, p.db, p.facts)
	return !hasHistory, err
}

// noteDecidedRows tells the user what becomes of rows about which the decision has been made.
func (p *planner) noteDecidedRows(ctx context.Context) error {
	choice := p.changes.ExistingRows
	// After a migration has dropped sentAt, the Job adds that column only if it is given a choice.
	// Relays then publish every row.
	restoresMark := choice != "" && p.facts.IsPlanned(p.facts.Mapping.SentAt)
	switch {
	case restoresMark && choice == SkipRows:
		p.note("--existing-rows skip marks no row: the table has been prepared for relays before, so its rows may be waiting events")
	case !restoresMark && choice != "": // A flag that stays in a script must not skip a backlog.
		p.note("--existing-rows has no effect: relays already serve the table, or the choice has been made")
	}
	// Indexes that were made for other rows suggest that the filter has changed, so tell the user
	// again which rows relays will publish.
	hasOtherIndexes := slices.ContainsFunc(p.findings, func(found Finding) bool { return found.Code == problem.IndexDifferent })
	if restoresMark || hasOtherIndexes {
		return p.noteRows(ctx, "")
	}
	return nil
}

func (p *planner) noteRows(ctx context.Context, choice string) error {
	sentence, err := rules.DescribeRows(ctx, p.db, p.facts, choice)
	p.note(sentence)
	return err
}

// noteOutdatedIndexes says how to drop the indexes of a previous key. It is a note, so that the log
// of a Job has it too.
func (p *planner) noteOutdatedIndexes(ctx context.Context) error {
	outdated, err := rules.OutdatedIndexes(ctx, p.db, p.facts)
	for _, f := range outdated {
		p.note(f.Message + "; " + f.Advice + ": " + strings.Join(f.Statements, " "))
	}
	return err
}

// planAuditColumn adds the column discarded_row to an audit table that lacks it. No rule reports
// this column, because only a discard needs it, and the discard's error names the fix.
func (p *planner) planAuditColumn() {
	switch audit := p.facts.Audit(); {
	case !audit.Exists || audit.KeepsRows:
	case audit.MayAlter:
		p.Statements = append(p.Statements, "ALTER TABLE "+audit.SQL()+" ADD COLUMN IF NOT EXISTS discarded_row json;")
		p.altered = append(p.altered, audit.Table)
	default:
		p.note("only its owner can add the column discarded_row to " + audit.SQL() + ": until then no event can be discarded")
	}
}

// planGrants adds the grants for the relays' role to the plan. It adds none if that is the
// connected role, which either has the privileges as the owner or cannot grant them.
func (p *planner) planGrants(ctx context.Context) error {
	role, layout := p.changes.Role, p.facts.Layout
	if role == "" || role == p.facts.Server.Role {
		return nil
	}
	for _, f := range p.findings {
		if f.NewSequence() != "" {
			layout.Sequence = sqlstore.Sequence{Name: f.NewSequence()}
		}
	}
	p.Statements = append(p.Statements, ddl.Grants(p.facts.Outbox, role, layout))
	for _, n := range p.facts.Numbers { // Without the grant, relays may not notice that the numbers run out.
		// Grant only sequences that can run out (at most 32 bits) and that this session may read.
		// ddl.Grants has already covered the sequence that orders events.
		if n.IsNarrow() && n.Sequence.Readable && n.Sequence.Name != layout.Sequence.Name {
			p.Statements = append(p.Statements, ddl.GrantSequence(p.facts.Table, n.Sequence, role))
		}
	}
	exists, err := p.db.QueryBool(ctx, p.facts.Render("apply_role", nil), pgx.StrictNamedArgs{"role": role})
	if err == nil && !exists && !p.changes.DryRun {
		return fmt.Errorf("role %s does not exist, so nothing was changed: create it, or correct --role", sqlstore.Quoted(role))
	}
	return err
}

// planDestinations plans the table that records where each outbox is published to, and the grant on
// it. It does so even without destination protection, because the fleet may enable that in settings
// that schema apply does not see.
func (p *planner) planDestinations() {
	table, role := p.facts.Destinations, p.changes.Role
	if !table.Exists && !table.MayCreate {
		p.note("role " + sqlstore.Quoted(p.facts.Server.Role) + " may not create " + table.SQL() +
			", so no fleet can protect the outbox's destination")
		return
	}
	p.Statements = append(p.Statements, ddl.CreateOwnTable(table.OwnTable)...)
	switch {
	case role == "" || role == p.facts.Server.Role:
	case table.Exists && (!table.MayAlter || !table.MayUseSchema):
		p.note("only its owner can grant " + table.SQL() + ", which a fleet needs to protect its destination")
	default:
		p.Statements = append(p.Statements, ddl.GrantOwnTable(p.facts.Table, table.Table, role))
	}
}

// planWakeTrigger adds a missing trigger, and replaces an outdated one. A disabled one stays so.
func (p *planner) planWakeTrigger(ctx context.Context) (err error) {
	const leftOut = "the trigger relayfleet_wake is left out, so relays will poll: "
	f := p.facts
	keepsTriggers := f.Exists() && p.changes.KeepTriggers
	if !f.Use.NeedsWakeTrigger() || keepsTriggers {
		return nil
	}
	if !f.Exists() { // The check has read the trigger only of a table that exists.
		f, err = facts.ReadWakeTrigger(ctx, p.db, f)
		if err != nil {
			return err
		}
	}
	switch trigger := f.WakeTrigger; {
	case trigger.Exists && !trigger.Outdated:
	case f.Exists() && trigger.PreparedTransactions: // The trigger would never notify, so do not lock the table for it.
	case len(f.DeniedFunctions) == 0 && trigger.MayCreate:
		p.WakeTrigger = ddl.WakeTrigger(f.Table)
		p.Statements = append(p.Statements, p.WakeTrigger)
	case trigger.Outdated: // It still wakes relays.
	case len(f.DeniedFunctions) > 0:
		p.note(leftOut + facts.DescribeDenied(f.DeniedFunctions))
	default:
		p.note(leftOut + "it needs TRIGGER on the table and EXECUTE on the function suppress_redundant_updates_trigger")
	}
	return nil
}
