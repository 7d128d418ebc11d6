//go:build verify

//verify:check publishing/relays

package integration

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func TestFleetThatHasPublishedCreatesNoNewName(t *testing.T) {
	t.Parallel()
	f := newProtectedFleet(t)
	provision := func() (result report.ProvisionResult) {
		path := filepath.Join(f.Dir, "result")
		output, err := f.runCommand("provision", "--create-table", "--create-topic", "--partitions=2", "--owner-uri-file", filepath.Join(f.Dir, "owner-uri"), "--result", path)
		require.NoError(t, json.Unmarshal([]byte(read(t, path)), &result))
		require.Equal(t, result.Code == "", err == nil, output)
		return result
	}
	requireRefused := func(step report.ProvisionStep, previous string) {
		require.Equal(t, report.ProvisionResult{ProvisionFailure: report.ProvisionFailure{Step: step, Code: problem.DestinationProtected, Previous: previous}}, provision())
		output, err := f.runCommand("relay", "--create", "--drain", "--listen=", "--metrics-listen=")
		require.Error(t, err)
		require.Contains(t, output, `: "`+previous+`"`)
	}
	newTopic := report.ProvisionResult{Created: report.Created{Topic: true, Partitions: 2, Replicas: 1}}
	f.applySchema() // The record is beside the outbox, and not in the relays' own schema.
	f.exec("DROP TABLE relayfleet_replay")
	require.Equal(t, report.Created{Additions: true}, provision().Created)
	require.Zero(t, provision())
	output, err := f.runCommand("relay", "--drain", "--listen=", "--metrics-listen=")
	require.NoError(t, err, output)
	first := f.Name + "-first"
	f.Settings.Topic = first
	require.Equal(t, newTopic, provision(), "a fleet may correct its names until it has published")
	f.requireDrains()

	f.Settings.Topic = f.Name + "-typo"
	requireRefused(report.StepTopic, first)
	_, err = broker.Admin().DescribeTopic(f.Settings.Topic)
	require.Error(t, err)
	f.Settings.Topic = f.Name + "-copy"
	require.Equal(t, report.ProvisionResult{Created: report.Created{Partitions: 1}}, provision(), "the topic exists, with too few partitions")
	f.Settings.Topic, f.Settings.Destination.Replaces.Topic = f.Name+"-second", first
	require.Equal(t, newTopic, provision())
	f.requireDrains()
	f.Settings.Topic = f.Name + "-typo"
	requireRefused(report.StepTopic, f.Name+"-second")

	f.Settings.Topic, f.Settings.Table.Name = f.Name+"-second", "outbx"
	requireRefused(report.StepTable, "public.outbox")
	require.True(t, f.becomesTrue("SELECT to_regclass('outbx') IS NULL", 0))
	f.Settings.Table = settings.Table{Schema: "pubilc", Name: "outbox"}
	requireRefused(report.StepTable, "public.outbox")
	f.Settings.Table, f.Settings.Destination.Replaces.Table = settings.Table{Schema: "public", Name: "outbx"}, "outbox"
	require.Equal(t, report.Created{Table: true}, provision().Created)
	f.requireDrains()
}

func TestEveryCommandTellsACopyWhoseTableItHas(t *testing.T) {
	t.Parallel()
	f := newProtectedFleet(t)
	f.applySchema()
	f.requireDrains()
	f.Settings.Topic = f.Name + "-staging"
	output, err := f.runCommand("schema", "check")
	require.NoError(t, err, "the recorded fleet may change its topic: %s", output)
	f.Settings.Fleet = settings.Fleet{Namespace: "staging", Name: f.Name, UID: "uid-of-the-copy"}
	output, err = f.runCommand("schema", "check", "--topic", f.Name)
	require.NoError(t, err, "another fleet may have the same destination: %s", output)
	data, err := exec.CommandContext(t.Context(), f.Binary, "schema", "check", "--database-url", f.uri()).CombinedOutput()
	require.NoError(t, err, "a check without a topic judges no destination: %s", data)

	result := filepath.Join(f.Dir, "result")
	for _, command := range [][]string{
		{"provision", "--create-topic", "--result", result},
		{"relay", "--create", "--drain", "--listen=", "--metrics-listen="},
		{"relay", "--drain", "--listen=", "--metrics-listen=", "--topic", f.Name + "-copy"},
		{"schema", "check"},
		{"schema", "apply", "--uri-file", filepath.Join(f.Dir, "owner-uri")},
	} {
		output, err := f.runCommand(command...)
		require.Equal(t, command[1] == "apply", err == nil, output)
		require.Regexp(t, `table "public.outbox" belongs to fleet "shop/`+f.Name+`", .* it was recorded with topic "`+f.Name+
			`", but this fleet has topic "`+f.Name+`-\w+";?\s+if this fleet is a copy, give it its own table`, output)
		require.NotContains(t, output, "nothing is wrong")
	}
	var failure report.ProvisionFailure
	require.NoError(t, json.Unmarshal([]byte(read(t, result)), &failure))
	require.Equal(t, f.Name, failure.Previous, "an earlier operator reads only this")
	require.Equal(t, "shop/"+f.Name, failure.Refusing.Fleet)
	require.Equal(t, failure.Refusing.ClusterID, failure.Own.ClusterID)

	f.Settings.Destination.Replaces.Topic = f.Name
	output, err = f.runCommand("schema", "check")
	require.NoError(t, err, output)
}

func TestFleetThatTurnsProtectionOnHasAlreadyPublished(t *testing.T) {
	t.Parallel()
	f := newProtectedFleet(t)
	f.applySchema()
	f.Settings.Destination.Protect = new(false)
	f.requireDrains()
	require.True(t, f.becomesTrue("SELECT n_tup_del > 0 FROM pg_stat_user_tables WHERE relname = 'outbox'", soon))
	f.Settings.Destination.Protect = new(true)
	f.start().awaitRunning()
	require.True(t, f.becomesTrue("SELECT has_published FROM relayfleet_destination", 0))
}

// The role of the copy was granted the outbox by hand. The role of the second outbox may create
// nothing.
func TestRolesOfOtherOutboxesObeyARecordInTheOwnSchema(t *testing.T) {
	t.Parallel()
	f := newRowsFleet(t)
	f.write("owner-uri", f.server.URL(f.Name, "postgres"))
	f.Settings.Destination.Protect = new(true)
	output, err := f.runCommand("schema", "apply", "--own-schema", "--uri-file", filepath.Join(f.Dir, "owner-uri"), "--role", f.Role)
	require.NoError(t, err, output)
	f.requireDrains()

	other := f.Role + "_other"
	require.NoError(t, f.server.CreateRole(t.Context(), other))
	f.exec("GRANT CONNECT ON DATABASE " + f.Name + " TO " + other + "; " + f.Tables.Grants(other))
	f.write("other-uri", f.server.URL(f.Name, other))
	f.Settings.Database.URIFile, f.Settings.Fleet.UID, f.Settings.Topic = filepath.Join(f.Dir, "other-uri"), "copy", "elsewhere"
	f.Settings.Destination.Protect = new(false)
	f.start().awaitTable(problem.DestinationProtected)

	f.exec("ALTER TABLE outbox OWNER TO " + other)
	output, err = f.runCommand("schema", "apply", "--uri-file", f.Settings.Database.URIFile, "--role", f.Role)
	require.NoError(t, err, output)
	require.Contains(t, output, "only its owner can grant")
}
