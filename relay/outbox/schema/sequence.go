package schema

import (
	"context"
	"fmt"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
)

// checkSequence blocks while new rows get lower numbers than unpublished ones.
func (e *examination) checkSequence(ctx context.Context) error {
	if !e.layout.Sequence.Readable {
		return nil
	}
	position, query := e.store().SequenceQueries(e.layout)
	behind, err := e.search(ctx, query)
	if behind {
		problem := e.store().SequenceBehind()
		e.find(Finding{
			Code: problem.Code, Severity: Blocking, Slots: problem.Slots, Message: problem.Error(),
			Advice:     "move the sequence above the highest number and renumber the rows inserted since it fell behind; setval alone leaves those out of order",
			Statements: []string{e.renumber(position)},
		})
	}
	return err
}

// search is askWhether for a search that may time out, which counts as nothing found.
func (e *examination) search(ctx context.Context, sql string) (bool, error) {
	found, err := askWhether(ctx, e, sql)
	if err != nil && outbox.Classify(err).Overload {
		return false, nil
	}
	return found, err
}

// renumber is renumber.sql for the table.
func (e *examination) renumber(position string) string {
	m, sequence := e.mapping, e.layout.Sequence
	number := "o." + quoted(m.Order())
	var unpublished []string
	for _, status := range e.statuses() {
		if status != m.Sent {
			unpublished = append(unpublished, typed(status))
		}
	}
	late := fmt.Sprintf("o.%s IN (%s) AND %s <= reached", e.status(), list(unpublished), number)
	if m.CreatedAt != "" {
		late += fmt.Sprintf("\n          AND o.%s >= (SELECT min(o.%[1]s) FROM %s AS o WHERE %s > reached)", quoted(m.CreatedAt), e.target(), number)
	}
	next := "DEFAULT"
	if !sequence.Automatic {
		next = "nextval(" + typed(sequence.Name) + ")"
	}
	body := fill("renumber.sql", map[string]string{
		"table": e.target(), "column": quoted(m.Order()), "sequence": typed(sequence.Name), "late": late, "next": next,
		"position": strings.TrimSuffix(strings.TrimPrefix(position, "SELECT "), ";"),
	})
	tag := "$renumber$"
	for strings.Contains(body, tag) {
		tag = "$_" + tag[1:]
	}
	return "DO " + tag + "\n" + body + tag + ";"
}

// checkSequenceRisks finds what breaks no order yet.
func (e *examination) checkSequenceRisks(ctx context.Context) error {
	sequence := e.layout.Sequence
	if sequence.Name != "" && !sequence.Readable {
		e.find(Finding{
			Code: SequenceUnreadable, Severity: Warning, Slots: []string{"sequence"},
			Message:    "the role may not read sequence " + sequence.Name + ": if it is behind, as after a restore, the order of keys breaks unnoticed",
			Advice:     "grant it",
			Statements: []string{e.grantSequence(sequence, e.server.Role)},
		})
	}
	if !sequence.Readable || e.mapping.Order() != e.mapping.ID { // Only the id has an index for its maximum.
		return nil
	}
	position, _ := e.store().SequenceQueries(e.layout)
	highest := fmt.Sprintf("(SELECT max(%s) FROM %s)", quoted(e.mapping.ID), e.target())
	reused, err := e.search(ctx, fmt.Sprintf("SELECT ((%s) < %s) IS TRUE", strings.TrimSuffix(position, ";"), highest))
	if reused {
		e.find(Finding{
			Code: SequenceReused, Severity: Warning, Slots: []string{"sequence"},
			Message:    "sequence " + sequence.Name + " is below the ids of published rows: inserts fail when it reaches them",
			Advice:     "move it above the highest id",
			Statements: []string{fmt.Sprintf("SELECT setval(%s, GREATEST(nextval(%[1]s), %s));", typed(sequence.Name), highest)},
		})
	}
	return err
}

func (d *Doctor) grantSequence(s rows.Sequence, role string) string {
	grant := fmt.Sprintf("GRANT SELECT ON SEQUENCE %s TO %s;\n", s.Name, quoted(role))
	if s.Schema != "" && s.Schema != d.table.Schema && s.Schema != quoted(d.table.Schema) {
		grant += fmt.Sprintf("GRANT USAGE ON SCHEMA %s TO %s;\n", s.Schema, quoted(role))
	}
	return grant
}
