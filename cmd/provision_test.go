package cmd

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

// The operator runs this command and reads its result file.
func TestProvisionMakesTheTableForTheRelaysRole(t *testing.T) {
	server, dir := pgserver.StartForTest(t, pgserver.Options{NotDurable: true}), t.TempDir()
	for _, role := range []string{"owner", "relay"} {
		require.NoError(t, server.CreateRole(t.Context(), role))
	}
	require.NoError(t, server.CreateDatabase(t.Context(), "shop", "owner"))
	write := func(name, content string) string {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
		return filepath.Join(dir, name)
	}
	uri := func(database, role string) string {
		text, _, _ := strings.Cut(server.URL(database, role), "?")
		return write(database+role, text)
	}
	config := func(table, delivery string) string {
		return write(table+delivery, fmt.Sprintf(`{version: 2, destination: {protect: false}, table: {schema: public, name: %s}, topic: orders, mapping: {preset: Queue}, delivery: %s,
retention: {policy: Delete}, database: {uriFile: %s, tls: {caFile: %s}}, kafka: {bootstrapServers: ["127.0.0.1:1"]}}`, table, delivery, uri("shop", "relay"), server.CAFile()))
	}
	provision := func(config string, flags ...string) (failure string) {
		result := write("result", "")
		_, err := run(t, append([]string{"provision", "--config", config, "--create-table", "--wait=0s", "--result", result}, flags...)...)
		data, _ := os.ReadFile(result) // It was written above.
		require.Equal(t, err != nil, strings.Contains(string(data), `"code"`), "%v", err)
		if err == nil {
			return ""
		}
		return string(data)
	}
	asOwner, outbox := "--owner-uri-file="+uri("shop", "owner"), config("outbox", "AtLeastOnce")

	require.JSONEq(t, `{"step": "Table", "code": "PermissionDenied"}`, provision(outbox))
	require.JSONEq(t, `{"step": "Owner", "code": "CredentialsMissing", "details": ["uri"]}`, provision(outbox, "--owner-uri-file="+filepath.Join(dir, "none")))
	_, unread := run(t, "provision", "--config", outbox, "--create-table", "--wait=0s", "--owner-uri-file", madeUpPassword)
	require.ErrorContains(t, unread, "--owner-uri-file: no such file")
	require.Contains(t, provision(outbox, "--owner-uri-file="+uri("postgres", "owner")), `"SameDatabase"`)
	for _, config := range []string{outbox, config("outbox", "ExactlyOnce")} {
		_, err := run(t, "schema", "check", "--config", config)
		require.Error(t, err)
		require.Empty(t, provision(config, asOwner))
		text, err := run(t, "schema", "check", "--config", config)
		require.NoError(t, err)
		require.Contains(t, text, "role relay")
	}

	conn, err := server.Connect(t.Context(), "shop")
	require.NoError(t, err)
	defer conn.Close(t.Context())
	_, err = conn.Exec(t.Context(), `SET ROLE owner; CREATE TABLE old (id bigserial PRIMARY KEY, event_id uuid NOT NULL, topic text, key text, payload json, headers jsonb, created_at timestamptz);
		INSERT INTO old (event_id) VALUES (gen_random_uuid())`)
	require.NoError(t, err)
	require.JSONEq(t, `{"step": "Table", "code": "StatusUnmapped"}`, provision(config("old", "AtLeastOnce"), asOwner))
	require.Empty(t, provision(config("old", "AtLeastOnce"), asOwner, "--existing-rows=skip"))
	var skipped bool
	require.NoError(t, conn.QueryRow(t.Context(), "SELECT sent_at IS NOT NULL FROM old").Scan(&skipped))
	require.True(t, skipped)

	_, err = conn.Exec(t.Context(), "DROP INDEX outbox_due; CREATE INDEX outbox_due ON outbox (id)")
	require.NoError(t, err)
	plan, err := run(t, "schema", "apply", "--config", outbox, "--uri-file", uri("shop", "owner"), "--dry-run")
	require.NoError(t, err)
	require.Contains(t, plan, `warning IndexDifferent: index "outbox_due"`)
	require.NotContains(t, plan, "nothing is missing")

	_, err = conn.Exec(t.Context(), `RESET ROLE; ALTER TABLE old OWNER TO postgres; REVOKE ALL ON old FROM relay;
		GRANT ALL ON old TO owner; GRANT SELECT ON old_id_seq TO owner`)
	require.NoError(t, err)
	require.Contains(t, provision(config("old", "AtLeastOnce"), asOwner), `"step":"Table","code":"PermissionDenied"`, "the login may use the table, but not grant it")

	_, err = conn.Exec(t.Context(), `CREATE PUBLICATION a FOR ALL TABLES; CREATE PUBLICATION b FOR ALL TABLES;
		CREATE PUBLICATION c FOR ALL TABLES; CREATE PUBLICATION U&"line\000Dbreak" FOR ALL TABLES`)
	require.NoError(t, err)
	replicated := config("replicated", "AtLeastOnce")
	text, err := run(t, "schema", "apply", "--config", replicated, "--uri-file", uri("shop", "owner"), "--dry-run")
	require.NoError(t, err)
	require.Regexp(t, `(?s)\n-- warning: publication "line break" [^\n]*subscriber[^\n]*: "public"."replicated"\n.*CREATE TABLE`, text)
	require.Empty(t, provision(replicated, asOwner))
	result, err := os.ReadFile(filepath.Join(dir, "result"))
	require.NoError(t, err)
	const tables = `"newTables": ["\"public\".\"replicated\""]`
	require.JSONEq(t, `{"created": {"table": true, "publications": [
		{"name": "\"a\"", `+tables+`}, {"name": "\"b\"", `+tables+`}, {"name": "\"c\"", `+tables+`}]}}`, string(result))
}
