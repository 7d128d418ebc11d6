package secret_test

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
	"github.com/relayfleet/relayfleet/relay/secret"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// fileSettings creates every section under v, and collects the settings that name a file.
func fileSettings(v reflect.Value, path string, found map[string]reflect.Value) {
	switch {
	case strings.HasSuffix(path, "File"):
		found[path[1:]] = v
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fileSettings(v.Elem(), path, found)
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fileSettings(v.Index(0), path+"[0]", found)
	case v.Kind() == reflect.Struct:
		for _, field := range reflect.VisibleFields(v.Type()) {
			if key, _, _ := strings.Cut(field.Tag.Get("json"), ","); key != "" {
				fileSettings(v.FieldByIndex(field.Index), path+"."+key, found)
			}
		}
	}
}

// readSetting runs the client that reads a setting's file, without the settings that exclude it.
func readSetting(t *testing.T, s settings.Settings, setting string) error {
	t.Helper()
	nowhere := "https://" + testnet.UnusedAddress(t)
	fetch := func(identity settings.Identity, service secret.Service) error {
		identity.Azure.Endpoint, identity.Google.STSEndpoint = nowhere, nowhere
		if strings.Contains(setting, ".google.") {
			identity.Azure = nil
		}
		return secret.NewIdentity(&identity, service).Renew(t.Context())
	}
	get := func(section string, tls *settings.HTTPTLS, login *settings.HTTPAuthentication, headers []settings.HTTPHeader) error {
		response, err := secret.NewHTTPClient(secret.HTTPConfig{Section: section, TLS: tls, Authentication: login, Headers: headers}).Get(nowhere)
		if err == nil {
			_ = response.Body.Close()
		}
		return err
	}
	connect := func(d settings.Database) error {
		db, err := postgres.Open(postgres.Config{Database: d})
		require.NoError(t, err)
		defer db.Close()
		return db.Refresh(t.Context())
	}
	switch d := s.Database; {
	case strings.HasPrefix(setting, "database.identity."):
		return fetch(*d.Identity, secret.ForDatabase)
	case strings.HasPrefix(setting, "kafka.authentication.identity."):
		return fetch(*s.Kafka.Authentication.Identity, secret.ForKafka)
	case setting == "database.uriFile":
		return connect(settings.Database{URIFile: d.URIFile})
	case strings.HasPrefix(setting, "database."):
		d.URIFile, d.Identity, d.Host, d.Port, d.Name = "", nil, "127.0.0.1", 1, "shop"
		return connect(d)
	case strings.HasPrefix(setting, "kafka."):
		login := *s.Kafka.Authentication
		login.Identity, s.Kafka.Authentication = nil, &login
		return wire.NewCredentials(wire.Config{Kafka: s.Kafka}).Refresh(t.Context())
	case strings.HasPrefix(setting, "schemaRegistry."):
		return get("schemaRegistry", s.SchemaRegistry.TLS, s.SchemaRegistry.Authentication, s.SchemaRegistry.Headers)
	default:
		return get("tracing.collector", s.Tracing.Collector.TLS, s.Tracing.Collector.Authentication, s.Tracing.Collector.Headers)
	}
}

// The settings are found by reflection, so a new one fails here until its reader names it.
func TestSecretInPlaceOfAnyPathIsNotQuoted(t *testing.T) {
	var s settings.Settings
	all := map[string]reflect.Value{}
	fileSettings(reflect.ValueOf(&s).Elem(), "", all)
	require.GreaterOrEqual(t, len(all), 34)
	readable := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(readable, []byte("text"), 0o600))
	for _, value := range all {
		value.SetString(readable)
	}
	for setting, value := range all {
		for _, typed := range []string{"madeupword", "/madeupword/in+Base64=", strings.Repeat("madeupword", 500)} {
			value.SetString(typed)
			err := readSetting(t, s, setting)
			require.ErrorContains(t, err, " "+setting+": ")
			require.NotContains(t, err.Error(), "madeupword")
		}
		value.SetString(readable)
	}
}
