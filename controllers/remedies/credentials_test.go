package remedies

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/problem"
)

func TestRemediesNameCredentialSources(t *testing.T) {
	t.Parallel()
	secret := func(name, key string) v1beta1.KeyReference { return v1beta1.KeyReference{Name: name, Key: key} }
	ca := &v1beta1.CertificateSource{ConfigMapKeyRef: new(secret("ca", "root.pem"))}
	client := &v1beta1.ClientCertificateSource{SecretRef: v1beta1.ClientCertificateReference{Name: "client", CertificateKey: "user.crt"}}
	scram := v1beta1.OutboxRelaySpec{
		Database: v1beta1.Database{
			URIFrom: v1beta1.SecretSource{SecretKeyRef: secret("db", "uri")},
			TLS:     v1beta1.DatabaseTLS{CAFrom: ca, ClientCertificateFrom: client},
		},
		Kafka: v1beta1.Kafka{
			BootstrapServers: []string{"kafka:9092"},
			TLS:              &v1beta1.KafkaTLS{CAFrom: ca, ClientCertificateFrom: client},
			Authentication: &v1beta1.KafkaAuthentication{
				UsernameFrom: &v1beta1.SecretSource{SecretKeyRef: secret("user", "name")},
				PasswordFrom: &v1beta1.SecretSource{SecretKeyRef: secret("user", "password")},
			},
		},
	}
	oauth := scram
	oauth.Kafka.Authentication = &v1beta1.KafkaAuthentication{OAuth: &v1beta1.OAuth{
		ClientSecretFrom: v1beta1.SecretSource{SecretKeyRef: secret("oauth", "secret")}, CAFrom: ca,
	}}
	parts := scram
	parts.Database = v1beta1.Database{
		Host: "db", UsernameFrom: scram.Kafka.Authentication.UsernameFrom, PasswordFrom: scram.Kafka.Authentication.PasswordFrom,
	}
	lax := scram
	lax.Database.TLS = v1beta1.DatabaseTLS{Mode: v1beta1.TLSRequire}
	token := scram
	token.Kafka.Authentication = &v1beta1.KafkaAuthentication{TokenFrom: &v1beta1.SecretSource{SecretKeyRef: secret("msk", "token")}}
	for _, tc := range []struct {
		spec    v1beta1.OutboxRelaySpec
		of      problem.Dependency
		code    problem.Code
		details []string
		want    string
	}{
		{scram, problem.Database, problem.CredentialsMissing, []string{"uri"}, `Secret "db" with key "uri" is missing: create it, or correct spec.database.uriFrom`},
		{scram, problem.Database, problem.CredentialsMissing, []string{"key"}, `Secret "client" with key "tls.key" is missing: create it, or correct spec.database.tls.clientCertificateFrom`},
		{scram, problem.Broker, problem.CredentialsMissing, []string{"ca"}, `ConfigMap "ca" with key "root.pem" is missing: create it, or correct spec.kafka.tls.caFrom`},
		{scram, problem.Broker, problem.CredentialsMissing, []string{"certificate"}, `Secret "client" with key "user.crt" is missing: create it, or correct spec.kafka.tls.clientCertificateFrom`},
		{scram, problem.Broker, problem.CredentialsMissing, []string{"username", "password"}, `Secret "user" with key "name" and Secret "user" with key "password" is missing`},
		{scram, problem.Broker, problem.CredentialsInvalid, []string{"password"}, `Secret "user" with key "password" cannot be read`},
		{scram, problem.Broker, problem.AuthenticationFailed, nil, `kafka:9092 refuses user or password`},
		{oauth, problem.Broker, problem.AuthenticationFailed, []string{"clientSecret"}, `correct Secret "oauth" with key "secret"`},
		{oauth, problem.Broker, problem.AuthenticationFailed, []string{"tokenEndpoint"}, "the token endpoint does not give out a token"},
		{oauth, problem.Broker, problem.CredentialsMissing, []string{"tokenCA"}, `ConfigMap "ca" with key "root.pem" is missing: create it, or correct spec.kafka.authentication.oauth.caFrom`},
		{oauth, problem.Broker, problem.CredentialsMissing, []string{"nonsense"}, "create the objects that spec.kafka names"},
		{scram, problem.Database, problem.CredentialsInvalid, []string{"parameter_pgbouncer"}, `parameter pgbouncer of the URI in Secret "db" with key "uri" cannot be used: set spec.database.pooling`},
		{scram, problem.Database, problem.TLSFailed, []string{"noSubjectAltName"}, "no subject alternative name"},
		{scram, problem.Broker, problem.TLSFailed, []string{"noSubjectAltName"}, "no subject alternative name"},
		{lax, problem.Database, problem.TLSFailed, nil, "sslmode in the URI overrides mode Require"},
		{parts, problem.Database, problem.CredentialsMissing, []string{"password"}, `Secret "user" with key "password" is missing: create it, or correct spec.database.passwordFrom`},
		{parts, problem.Database, problem.CredentialsInvalid, []string{"username"}, `Secret "user" with key "name" cannot be read: write username`},
		{parts, problem.Database, problem.AuthenticationFailed, nil, `in Secret "user" with key "name" and Secret "user" with key "password"`},
		{parts, problem.Database, problem.Unreachable, nil, "the address in spec.database,"},
		{token, problem.Broker, problem.CredentialsMissing, []string{"token"}, "spec.kafka.authentication.tokenFrom"},
		{token, problem.Broker, problem.CredentialsInvalid, []string{"token"}, "holds no bearer token"},
		{token, problem.Broker, problem.AuthenticationFailed, nil, `refuses the token in Secret "msk"`},
	} {
		got := Message(tc.of.Row(tc.code), &tc.spec, tc.details)
		require.Contains(t, got, tc.want)
	}
}
