package remedies

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/problem"
)

func TestStatusNamesTheRelaysOwnCertificate(t *testing.T) {
	t.Parallel()
	client := func(name string) *v1beta1.ClientCertificateSource {
		return &v1beta1.ClientCertificateSource{SecretRef: v1beta1.ClientCertificateReference{Name: name}}
	}
	spec := &v1beta1.OutboxRelaySpec{
		Database:       v1beta1.Database{TLS: v1beta1.DatabaseTLS{ClientCertificateFrom: client("database")}},
		Kafka:          v1beta1.Kafka{TLS: &v1beta1.KafkaTLS{ClientCertificateFrom: client("kafka")}},
		SchemaRegistry: &v1beta1.SchemaRegistry{TLS: &v1beta1.HTTPTLS{ClientCertificateFrom: client("schemaRegistry")}},
		Tracing: &v1beta1.Tracing{
			Collector: &v1beta1.Collector{TLS: &v1beta1.HTTPTLS{ClientCertificateFrom: client("tracing.collector")}},
		},
	}
	collector := problem.Collector.Row(problem.CollectorFailed)
	for section, rows := range map[string]struct{ file, tls problem.Row }{
		"database":          {problem.Database.Row(problem.CredentialsInvalid), problem.Database.Row(problem.TLSFailed)},
		"kafka":             {problem.Broker.Row(problem.CredentialsInvalid), problem.Broker.Row(problem.TLSFailed)},
		"schemaRegistry":    {problem.Registry.Row(problem.CredentialsInvalid), problem.Registry.Row(problem.TLSFailed)},
		"tracing.collector": {collector, collector},
	} {
		require.Contains(t, Message(rows.file, spec, []string{problem.DetailEncryptedKey, problem.DetailKey}),
			`Secret "`+section+`" with key "tls.key" is encrypted with a passphrase: decrypt it with `+"`openssl pkey")
		require.Contains(t, Message(rows.tls, spec, []string{problem.DetailClientCertificateExpired}),
			"refuses the relays' client certificate in spec."+section+".tls.clientCertificateFrom, which has expired")
	}
	require.Contains(t, Message(problem.Database.Row(problem.AuthenticationFailed), spec, []string{problem.DetailClientCertificateUnsent}),
		"requires a client certificate")
	require.Contains(t, Message(problem.Broker.Row(problem.TLSFailed), spec, []string{problem.DetailHangUpAfterTLS}), "client certificate")
	for _, code := range []problem.Code{problem.TLSFailed, problem.Unreachable} {
		require.Contains(t, Message(problem.Broker.Row(code), spec, []string{problem.DetailTokenEndpoint}), "token endpoint")
	}
	require.Contains(t, Message(problem.Registry.Row(problem.Unreachable), spec, []string{problem.DetailHTTPLookup}), "DNS lookup")
}
