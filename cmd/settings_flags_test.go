package cmd

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

const (
	madeUpPassword = "made-up-word"
	madeUpURL      = "postgres://app:" + madeUpPassword + "@127.0.0.1:1/shop"
	completeFile   = `
version: 2
mapping: {preset: Relayfleet}
table: {schema: shop, name: events}
topic: from-file
ordering: {mode: None}
database: {host: db, name: shop, usernameFile: /u, passwordFile: /p}
kafka: {bootstrapServers: ["file:9092"]}
`
)

func loadFlags(t *testing.T, f settingsFlags, args ...string) (settings.Settings, error) {
	t.Helper()
	c := &cobra.Command{}
	f.add(c)
	require.NoError(t, c.ParseFlags(args))
	return f.load()
}

func settingsFile(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "relay.yaml")
	require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func TestFlagsAloneGiveAQueueWithoutCompression(t *testing.T) {
	s, err := loadFlags(t, settingsFlags{publishes: true}, "--database-url", madeUpURL, "--brokers", "PLAINTEXT://a:1, b", "--topic", "orders")
	require.NoError(t, err)
	require.Equal(t, settings.PresetQueue, s.Mapping.Preset)
	require.Equal(t, settings.Table{Schema: "public", Name: "outbox"}, s.Table)
	require.Equal(t, settings.Kafka{BootstrapServers: []string{"a:1", "b:9092"}, Compression: settings.CompressionNone, Partitioner: settings.Murmur2}, s.Kafka)
	require.True(t, s.Database.URLDecidesTLS())

	rendered, err := settings.Render(s)
	require.NoError(t, err)
	require.NotContains(t, fmt.Sprintf("%s %v %+v %#v", rendered, s, s, s), madeUpPassword)
}

func TestFlagWinsOverVariableAndVariableOverFile(t *testing.T) {
	t.Setenv("RELAYFLEET_CONFIG", settingsFile(t, completeFile))
	t.Setenv("RELAYFLEET_TOPIC", "from-variable")
	t.Setenv("RELAYFLEET_BROKERS", "variable:9092")
	t.Setenv("RELAYFLEET_TABLE", "")
	t.Setenv("RELAYFLEET_DATABASE_URL", madeUpURL)
	s, err := loadFlags(t, settingsFlags{publishes: true}, "--topic", "from-flag")
	require.NoError(t, err)
	require.Equal(t, "from-flag", s.Topic)
	require.Equal(t, settings.Kafka{BootstrapServers: []string{"variable:9092"}, Compression: settings.CompressionNone, Partitioner: settings.Murmur2}, s.Kafka)
	require.Equal(t, settings.Table{Schema: "shop", Name: "events"}, s.Table)
	require.Equal(t, settings.PresetRelayfleet, s.Mapping.Preset)
	require.Equal(t, madeUpURL, s.Database.URL())
	require.Empty(t, s.Database.Host)
}

func TestDeliveryComesFromFlagVariableOrFile(t *testing.T) {
	load := func(args ...string) (settings.Delivery, error) {
		s, err := loadFlags(t, settingsFlags{}, append(args, "--database-url", madeUpURL)...)
		return s.Delivery, err
	}
	expect := func(want settings.Delivery, args ...string) {
		t.Helper()
		got, err := load(args...)
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
	file := settingsFile(t, strings.Replace(completeFile, "Relayfleet", "Queue", 1)+"delivery: ExactlyOnce\n")
	expect(settings.AtLeastOnce)
	expect(settings.ExactlyOnce, "--delivery", "ExactlyOnce")
	expect(settings.ExactlyOnce, "--config", file)
	expect(settings.AtLeastOnce, "--config", file, "--delivery", "AtLeastOnce")
	t.Setenv("RELAYFLEET_DELIVERY", "ExactlyOnce")
	expect(settings.ExactlyOnce)

	_, err := load("--delivery", "exactly-once")
	require.ErrorContains(t, err, "AtLeastOnce, ExactlyOnce")
	_, err = load("--config", settingsFile(t, completeFile))
	require.ErrorContains(t, err, "ExactlyOnce needs claims by shard")
}

func TestOperatorsPodsIgnoreVariables(t *testing.T) {
	t.Setenv("RELAYFLEET_TOPIC", "from-variable")
	t.Setenv("RELAYFLEET_DATABASE_URL", madeUpURL)
	path := settingsFile(t, completeFile+"fleet: {namespace: shop, name: orders, uid: u-1}\n")
	s, err := loadFlags(t, settingsFlags{publishes: true}, "--config", path)
	require.NoError(t, err)
	data, err := os.ReadFile(path)
	require.NoError(t, err)
	want, err := settings.Parse(data)
	require.NoError(t, err)
	require.Equal(t, want, s)
}

func TestNoVariableIsOneThatKubernetesSets(t *testing.T) {
	variables := captures("", `\[\$(\w+)\]`, newRelay().Flags().FlagUsages())
	require.Len(t, variables, len(captures("", `(?m)^ +(--[\w-]+)`, newRelay().Flags().FlagUsages())), "each flag has a variable")
	for _, name := range variables {
		require.NotRegexp(t, `_PORT(_|$)|_SERVICE_`, name)
	}
}

func TestOwnersLoginReplacesTheFiles(t *testing.T) {
	path := settingsFile(t, completeFile)
	_, err := loadFlags(t, settingsFlags{asOwner: true}, "--config", path)
	require.ErrorContains(t, err, "the login of the table's owner")

	t.Setenv("RELAYFLEET_DATABASE_URL", madeUpURL)
	s, err := loadFlags(t, settingsFlags{asOwner: true}, "--config", path, "--uri-file", "/admin/uri")
	require.NoError(t, err)
	require.Equal(t, settings.Database{URIFile: "/admin/uri"}.WithURIFlag("--uri-file").WithDefaults(), s.Database)
}

func TestMissingFlagsAreNamedTogether(t *testing.T) {
	_, err := run(t, "relay")
	for _, flag := range []string{"--database-url", "--brokers", "--topic", "--config"} {
		require.ErrorContains(t, err, flag)
	}
	_, err = run(t, "relay", "--config", settingsFile(t, completeFile), "--database-url", "")
	require.ErrorContains(t, err, "--database-url is empty")
	_, err = loadFlags(t, settingsFlags{}, "--config", settingsFile(t, "{version: 2, table: {schema: a, name: b}}"), "--database-url", madeUpURL)
	require.NoError(t, err, "only a relay needs brokers and a topic")
}

func TestTableNames(t *testing.T) {
	for text, want := range map[string]settings.Table{
		"OutboxEvent": {Schema: "public", Name: "OutboxEvent"}, "shop.events": {Schema: "shop", Name: "events"},
		`"a.b"."c""d"`: {Schema: "a.b", Name: `c"d`},
	} {
		table, err := parseTable(text)
		require.NoError(t, err)
		require.Equal(t, want, table)
	}
	for _, text := range []string{".a", "a.", "a.b.c", `"a`} {
		_, err := parseTable(text)
		require.ErrorContains(t, err, "is not schema.name")
	}
}

func TestMisplacedURIIsRefusedAndNotPrinted(t *testing.T) {
	for _, uri := range []string{madeUpURL, `"` + madeUpURL + `"`, "app:" + madeUpPassword + "@127.0.0.1:1/shop", "host=127.0.0.1 password=" + madeUpPassword} {
		inFile := settingsFile(t, strings.Replace(completeFile, "/p}", fmt.Sprintf("%q}", uri), 1))
		for _, args := range [][]string{
			{uri},
			{"relay", uri},
			{"help", uri},
			{"validate", uri},
			{"validate", inFile},
			{"relay", "--config", uri},
			{"replay", "--config=" + uri},
			{"relay", "--grace", uri},
			{"relay", "-database-url=" + uri},
			{"relay", "--database-url" + uri},
			{"relay", "--brokers", uri},
			{"schema", "check", "--table", uri},
			{"schema", "apply", "--uri-file", uri},
			{"failed", "list", "--config", inFile},
		} {
			text, err := run(t, args...)
			require.Error(t, err, args)
			text += withoutURIs(err, args).Error()
			require.NotContains(t, text, madeUpPassword, args)
			require.Contains(t, text, "--database-url", args)
		}
	}
}

func TestPasswordInPlaceOfAPathIsNotPrinted(t *testing.T) {
	config := settingsFile(t, `{version: 2, table: {schema: public, name: outbox}, topic: orders, kafka: {bootstrapServers: ["127.0.0.1:1"]},
database: {host: 127.0.0.1, port: 1, name: shop, username: app, passwordFile: `+madeUpPassword+`}}`)
	const selftest = "selftest --scratch-topic scratch --owner-uri-file " + madeUpPassword
	for command, setting := range map[string]string{
		"schema check":                              "database.passwordFile",
		"failed list":                               "database.passwordFile",
		"provision --create-table --wait=0s":        "database.passwordFile",
		"schema apply --uri-file " + madeUpPassword: "--uri-file",
		selftest + " --database-url postgres://app@127.0.0.1:1/shop": "--owner-uri-file",
	} {
		text, err := run(t, append(strings.Fields(command), "--config", config)...)
		require.Error(t, err, command)
		require.Contains(t, text+err.Error(), setting+": no such file", command)
		require.NotContains(t, text+err.Error(), madeUpPassword, command)
	}
}

func TestURIInAVariableIsNotPrinted(t *testing.T) {
	t.Setenv("RELAYFLEET_DATABASE_URL", madeUpURL)
	text, err := run(t, "relay", "--help")
	require.NoError(t, err)
	require.Contains(t, text, "RELAYFLEET_DATABASE_URL")
	require.NotContains(t, text, madeUpPassword)

	t.Setenv("RELAYFLEET_CONFIG", madeUpURL)
	_, err = run(t, "relay")
	require.ErrorContains(t, err, "RELAYFLEET_CONFIG takes no URI")
	require.NotContains(t, err.Error(), madeUpPassword)
}

// The host 0.0.0.0 is not a loopback address, but leads to the test's own server on loopback.
func TestEveryCommandVerifiesAURLWithoutSSLMode(t *testing.T) {
	server := testnet.NewFakeServer(t)
	server.Handle(func(conn net.Conn) {
		_, _ = conn.Write([]byte("N")) // The server offers no TLS.
		testnet.Discard(conn)
	})
	url := "postgres://app:" + madeUpPassword + "@" + strings.Replace(server.Address(), "127.0.0.1", "0.0.0.0", 1) + "/shop"
	t.Setenv("RELAYFLEET_DATABASE_URL", url)
	t.Setenv("RELAYFLEET_BROKERS", testnet.UnusedAddress(t))
	const repair = " --failed-before 2020-01-02T00:00:00Z --reason test"
	for _, command := range []string{
		"relay --topic orders --create --listen= --metrics-listen=", "relay --topic orders --drain --listen= --metrics-listen=",
		"schema check", "schema apply", "schema statements", "schema suggest --table outbox",
		"failed list", "failed show 1", "failed replay" + repair, "failed discard" + repair,
		"compare --config " + settingsFile(t, completeFile), "selftest --scratch-topic scratch",
	} {
		text, err := run(t, strings.Fields(command)...)
		require.Error(t, err, command)
		require.Contains(t, text+err.Error(), "add the parameter sslmode=disable", command)
		require.NotContains(t, text+err.Error(), madeUpPassword, command)
	}
	require.NotContains(t, server.Received(), "shop", "no login has begun")
}
