package schema

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// ddlLockTimeout is short because all other statements on the table queue behind waiting DDL.
const ddlLockTimeout = 3 * time.Second

// lockInterval is how often Apply asks whether another run has ended.
const lockInterval = 100 * time.Millisecond

// Changes are the options of Apply.
type Changes struct {
	// DryRun: the statements are shown and not run.
	DryRun bool
	// Role, if set, receives a relay's grants.
	Role string
	// WithoutConstraints skips constraints, for a table whose current poller would violate them.
	WithoutConstraints bool
	// KeepTriggers gives the wake-up trigger only to a table that is created.
	KeepTriggers bool
	// Show is called with each statement before it runs.
	Show func(statement string)
	// Note, if set, is told before any change what the user should know: which rows relays will publish, or that
	// an option has no effect. It is also told why the wake-up trigger is left out.
	Note func(sentence string)
	// Payload is the type of the payload in a table that is created: json, jsonb, text or bytea. Unset: the preset's.
	Payload string
	// OwnSchema puts missing relayfleet_* tables into a schema of their own, if the role may create them there.
	OwnSchema bool
	// ExistingRows decides about the rows of a table that no relay has served by shard: PublishRows or SkipRows.
	ExistingRows string
}

// The values of Changes.ExistingRows.
const (
	PublishRows = "publish"
	SkipRows    = "skip"
)

func (changes Changes) validate() error {
	if !slices.Contains([]string{"", "json", "jsonb", "text", "bytea"}, changes.Payload) {
		return fmt.Errorf("--payload %q is none of json, jsonb, text and bytea", changes.Payload)
	}
	if !slices.Contains([]string{"", PublishRows, SkipRows}, changes.ExistingRows) {
		return fmt.Errorf("--existing-rows %q is neither publish nor skip", changes.ExistingRows)
	}
	return nil
}

// Apply adds the missing table, columns, constraints, indexes, autovacuum settings and wake-up trigger, and reports the
// remaining findings. It plans first, and changes nothing if Report.Refusal is not nil. It drops only invalid indexes, and changes
// rows only to give them a missing number or to skip them. Runs for one database take turns.
// The DB must connect as the table's owner.
func (c *Checker) Apply(ctx context.Context, changes Changes) (Report, error) {
	if err := changes.validate(); err != nil {
		return Report{}, err
	}
	pooled, err := c.db.Pool().Acquire(ctx)
	if err != nil {
		return Report{}, c.db.HandleError(err)
	}
	conn := pooled.Hijack() // The lock and the timeouts end with the session.
	defer func() { _ = conn.Close(context.WithoutCancel(ctx)) }()
	if !changes.DryRun {
		if err := lock(ctx, conn); err != nil {
			return Report{}, fmt.Errorf("wait for another schema apply: %w", c.db.HandleError(err))
		}
	}
	r := &checkRun{Checker: c, purpose: forApply, changes: changes}
	report, err := r.run(ctx, r.makePlan)
	if err != nil {
		return report, checkError(err)
	}
	if err := c.execute(ctx, conn, r.plan, changes); err != nil || changes.DryRun || len(r.plan.statements) == 0 {
		return report, err
	}
	return c.CheckAll(ctx)
}

func lock(ctx context.Context, conn *pgx.Conn) error {
	for {
		var locked bool
		if err := conn.QueryRow(ctx, templates.Render("apply_lock", nil)).Scan(&locked); err != nil || locked {
			return err
		}
		select {
		case <-time.After(lockInterval):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (c *Checker) execute(ctx context.Context, conn *pgx.Conn, p plan, changes Changes) error {
	for _, sentence := range p.notes {
		changes.note(sentence)
	}
	for _, statement := range p.statements {
		if changes.Show(statement); changes.DryRun {
			continue
		}
		var err error
		if statement == p.wakeTrigger {
			err = addWakeTrigger(ctx, conn, statement, changes)
		} else {
			err = executeOne(ctx, conn, statement, lockTimeoutOf(statement))
		}
		if err != nil {
			return fmt.Errorf("%s: %w", firstLine(statement), c.db.HandleError(err))
		}
	}
	return nil
}

func (changes Changes) note(sentence string) {
	if changes.Note != nil {
		changes.Note(sentence)
	}
}

func lockTimeoutOf(statement string) time.Duration {
	// These statements wait for running writers without blocking new ones, so they need no timeout.
	if strings.Contains(statement, "CONCURRENTLY") || strings.Contains(statement, "VALIDATE") {
		return 0
	}
	return ddlLockTimeout
}

func executeOne(ctx context.Context, conn *pgx.Conn, statement string, lockTimeout time.Duration) error {
	for _, sql := range []string{
		templates.Render("apply_lock_timeout", fragments{"Milliseconds": lockTimeout.Milliseconds()}),
		templates.Render("apply", fragments{"Statement": statement}),
	} {
		if _, err := conn.Exec(ctx, sql, pgx.QueryExecModeSimpleProtocol); err != nil {
			return err
		}
	}
	return nil
}

// firstLine names a statement in an error. It skips the comments that precede the statement.
func firstLine(statement string) string {
	var lines []string
	for line := range strings.Lines(statement) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "--") {
			lines = append(lines, line)
		}
	}
	if len(lines) > 1 {
		return lines[0] + " ..."
	}
	return strings.Join(lines, "")
}

// AdminConfig adapts a relay's configuration for Apply: another role's URI, and time to build an index.
func AdminConfig(c outbox.Config, uriFile string) outbox.Config {
	const aDay = 24 * time.Hour
	c.URIFile, c.StatementTimeout, c.LockTimeout = uriFile, aDay, ddlLockTimeout
	c.Host, c.Port, c.Name, c.Username, c.UsernameFile, c.PasswordFile = "", 0, "", "", "", "" // The URI replaces them.
	c.TLS.CertificateFile, c.TLS.PrivateKeyFile, c.Identity = "", "", nil                      // They identify the relay's role.
	c.ApplicationName, c.Pooling, c.MaxConnections = "relayfleet schema", settings.PoolingSession, 4
	return c
}
