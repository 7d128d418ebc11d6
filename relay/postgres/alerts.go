package postgres

import (
	"io"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/relayfleet/relayfleet/relay/secret"
)

// explainAlerts makes each connection explain the server's TLS alerts. It wraps the streams and not
// the connection, because the driver needs the bare TLS connection for channel binding.
func (c Config) explainAlerts(parsed *pgx.ConnConfig, files secret.TLSFiles) {
	client, build := files.Client("database.tls"), parsed.BuildFrontend
	if c.URLDecidesTLS() {
		client = files.Client("the URL's sslcert")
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
