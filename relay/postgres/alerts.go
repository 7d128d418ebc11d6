package postgres

import (
	"io"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/relayfleet/relayfleet/relay/secret"
)

// explainAlerts adds an explanation to errors that a TLS alert of the server causes, such as a
// rejected client certificate. It wraps the reader and the writer, because the driver needs the
// unwrapped TLS connection for channel binding.
func (c Config) explainAlerts(parsed *pgx.ConnConfig, files secret.TLSFiles) {
	client, build := files.Client("database.tls"), parsed.BuildFrontend
	if c.URLDecidesTLS() {
		client = files.Client("the parameter sslcert")
	}
	parsed.BuildFrontend = func(r io.Reader, w io.Writer) *pgproto3.Frontend {
		streams := alertStreams{r, w, client}
		return build(streams, streams)
	}
}

// alertStreams adds an explanation to the TLS alerts in a connection's errors. It covers both
// directions, because the first write makes the handshake.
type alertStreams struct {
	reader io.Reader
	writer io.Writer
	client secret.TLSClient
}

func (s alertStreams) Read(p []byte) (int, error) {
	n, err := s.reader.Read(p)
	return n, s.client.Explain(err)
}

func (s alertStreams) Write(p []byte) (int, error) {
	n, err := s.writer.Write(p)
	return n, s.client.Explain(err)
}
