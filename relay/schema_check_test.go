package relay

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func TestTableIsNotCreatedForAChangedPreset(t *testing.T) {
	for text, cause := range map[string]string{
		"mapping: {preset: Relayfleet, columns: {key: other, lastError: \"\"}}\n": "preset Relayfleet in columns.key, columns.lastError",
		"mapping: {preset: Relayfleet, statuses: {sent: DONE}}\n":                 "preset Relayfleet in statuses",
		"mapping: {preset: Debezium, columns: {status: \"\"}}\n":                  "preset Debezium in columns.status",
		"mapping: {preset: Queue, columns: {partitionKey: day}}\n":                "preset Queue in columns.partitionKey",
	} {
		_, err := PrintSchema(parse(t, text+"ordering: {mode: Key}"), schema.Changes{})
		require.EqualError(t, err, "only the table of a preset can be created, and the mapping differs from "+cause)
	}
}

func TestUrgentWarningsAreCheckedAgainSoon(t *testing.T) {
	after := func(code problem.Code) time.Duration {
		return untilNextCheck([]schema.Finding{{Code: code, Severity: schema.Warning}})
	}
	for _, code := range []problem.Code{problem.StandbyMissing, problem.RowsWithoutLease, problem.RowsWithoutDueTime} {
		require.Equal(t, 30*time.Second, after(code), code)
	}
	for _, code := range []problem.Code{problem.DefaultGrants, problem.RowsVanish} {
		require.GreaterOrEqual(t, after(code), 270*time.Second, code)
	}
}

func TestOpenChecker(t *testing.T) {
	checker, end, err := OpenChecker(parse(t, "retention: {policy: Delete}\nordering: {mode: Key}\n"))
	require.NoError(t, err)
	defer end()
	require.Contains(t, checker.Grants("relay", sqlstore.Sequence{}), "GRANT DELETE")
	_, _, err = OpenChecker(settings.Settings{Mapping: settings.Mapping{Preset: "Other"}})
	require.Error(t, err)
}
