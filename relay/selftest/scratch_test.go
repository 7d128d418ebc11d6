package selftest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

func TestDatabaseThatPublishesAllTablesIsRefused(t *testing.T) {
	server := pgserver.StartForTest(t, pgserver.Options{NotDurable: true})
	uriFile := func(role string) string {
		require.NoError(t, server.CreateRole(t.Context(), role))
		file := filepath.Join(t.TempDir(), "uri")
		uri, _, _ := strings.Cut(server.URL("postgres", role), "?")
		require.NoError(t, os.WriteFile(file, []byte(uri), 0o600))
		return file
	}
	s, err := openScratch(settings.Settings{
		Database: settings.Database{URIFile: uriFile("relay"), TLS: settings.TLS{CAFile: server.CAFile()}},
		Kafka:    settings.Kafka{BootstrapServers: []string{"127.0.0.1:1"}},
	}, Options{Topic: "scratch", OwnerURIFile: uriFile("owner")})
	require.NoError(t, err)
	defer s.owner.Close()
	admin, err := server.Connect(t.Context(), "postgres")
	require.NoError(t, err)
	defer admin.Close(t.Context())

	const both = `publication "a ""copy""" and publication "report" \(FOR ALL TABLES\).*another database.*--ignore-publications`
	for _, step := range []struct{ sql, refusal string }{
		{`GRANT CREATE ON DATABASE postgres TO owner; CREATE TABLE orders ();
			CREATE PUBLICATION orders FOR TABLE orders; CREATE PUBLICATION shop FOR TABLES IN SCHEMA public`, ""},
		{`CREATE PUBLICATION report FOR ALL TABLES; CREATE PUBLICATION "a ""copy""" FOR ALL TABLES`, both},
		{"REVOKE ALL ON pg_publication FROM PUBLIC", "cannot tell whether a publication .*--ignore-publications"},
		{"GRANT SELECT ON pg_publication TO relay", both},
	} {
		_, err := admin.Exec(t.Context(), step.sql)
		require.NoError(t, err)
		_, err = s.checkDatabase(t.Context(), true)
		require.NoError(t, err, step.sql)
		_, err = s.checkDatabase(t.Context(), false)
		if step.refusal == "" {
			require.NoError(t, err)
		} else {
			require.Regexp(t, step.refusal, err)
		}
	}
}
