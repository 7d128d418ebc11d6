// Package testnet provides the proxies and fake servers that tests put in a client's way. All listen on loopback
// and stop when the test ends.
//
//   - Proxy forwards TCP and can hold requests, drop responses or go down.
//   - KafkaProxy and PostgresProxy extend it to replace single protocol messages.
//   - FakeServer runs a handler for each connection and records the received bytes.
//   - TokenEndpoint is an HTTPS server for OAuth clients.
//
// The fake Kafka broker is franz-go's kfake. Certificates come from hack/authority.
package testnet
