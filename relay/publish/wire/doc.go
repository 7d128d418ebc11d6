// Package wire talks to Kafka's brokers through sarama, and hides what sarama does badly. It sends
// single requests and never retries one. Package publish decides what is sent, and owns producer
// ids and sequence numbers.
//
// A producer has one Connector, which opens a Client for each session (client.go). A Client asks
// for the metadata of topics (metadata.go), finds their leaders (leaders.go) and sends records
// (produce.go). Classify says what an error means, above all whether the records may have been
// appended (classify.go). messages.go words errors without the secrets that a broker may echo, and
// steps.go adds the advice for a failed connection.
//
// # Deadlines
//
// sarama's calls take no context. So each runs in a goroutine, and all connections come from the
// client's own dialer (dialer.go). At the deadline the dialer resets them and refuses further
// writes, so an abandoned call cannot send anything.
//
// # One cluster
//
// The clients of a relay share a Cluster, which has the id of the cluster in use (cluster.go).
// Three things are compared with that id: the server from which a client bootstraps (bootstrap.go),
// each connection to an advertised address (membership.go), and the other addresses of the
// bootstrap servers whenever a client bootstraps (survey.go). Health checks ask only the servers
// that have not answered yet. A broker without an id matches any.
//
// A mismatch begins a dispute, in which no client is current. Each must bootstrap again, and ask
// the bootstrap servers and the mismatching leaders. If those fresh answers agree, theirs is the
// cluster in use, so a fleet can move. Otherwise the call fails with a problem, and nothing is
// sent.
//
// While no bootstrap server answers, clients bootstrap from the brokers of the latest metadata, but
// only from one that still names the same cluster id.
//
// # Logins
//
// Changed credential files are tested before they are used (credentials.go). login.go turns their
// content into TLS and SASL settings, and is the place for a new SASL mechanism. If a broker limits
// the lifetime of a login (KIP-368), sarama reauthenticates with the client's login or the newest
// token. Errors never quote a login response, because it may echo the secret. With an AWS identity,
// logins wait for their turn at each broker, because MSK limits their rate (spacing.go).
//
// # Workarounds to check when sarama is upgraded
//
//   - It asks bootstrap servers and brokers at random, also those that are silent (addresses.go).
//   - Its client hides the cluster id of the metadata (seedWith).
//   - It allocates any response length that it reads, and reuses a connection after a timeout
//     (framing.go).
//   - It sleeps for any throttle time that a broker names (throttle.go).
//   - It names the topic of a metadata error only in the error's text (errorsByTopic).
//   - It marks a refused login only by the way in which it wraps the error code (isRefusedLogin).
//   - It reports any failed connection as having run out of brokers (plainWords).
//   - It lowers its version for the host names of Event Hubs (newClient).
//   - Its client asks for a producer id with the wrong defaults (Client.RequestProducerID).
package wire
