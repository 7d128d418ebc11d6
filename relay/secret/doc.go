// Package secret reads, renews and rotates the credentials for the database, broker, schema
// registry and collector. It imports neither pgx nor sarama. Its errors are problems that name the
// affected credentials, and never quote them.
//
//   - files.go reads credential files, and tls.go makes a TLS configuration from them.
//     certificate_files.go explains why a file is unusable, and alerts.go why a server may
//     have refused the relay's certificate.
//   - rotation.go keeps the credentials that work, until changed ones have passed a test.
//   - cache.go keeps a value that expires, and renews it early. It holds OAuth tokens (oauth.go)
//     and the credentials of a cloud identity (identity.go), which come from the provider's own
//     file (aws.go, azure.go, google.go). The last two share exchange.go.
//   - http.go is the client for registry and collector. http_steps.go names the step at which a
//     request has failed, also for tokens.
//
// # A new kind of login
//
// A cloud provider is one file like azure.go, with a function that fetches CloudCredentials.
// NewIdentity chooses that function, and the methods of CloudCredentials turn its result into a
// password or a token. Database and broker call only those methods, so they get renewal, backoff
// and rotation without a change.
package secret
