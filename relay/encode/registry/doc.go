// Package registry reads schemas from a registry with Confluent's API, and frames payloads in its
// wire format. It sends only GET requests, so it never registers a schema.
//
// # Invariants
//
//  1. A cached schema serves until the registry itself says that it is gone or replaced. No error
//     of a connection, a login or a proxy removes it.
//  2. While the registry is known to be down, Cached always returns a schema or a failure. So
//     batches send no requests, and events with a cached schema are not delayed.
//  3. A failed lookup normally counts as an outage: the event waits without using up an attempt.
//     The event is blamed only if its schema is missing or unusable, and the settings do not name
//     its subject. Even a missing subject or reference is an outage if the relay has a login or has
//     found the subject before, because "not found" may then mean a missing permission.
//  4. No error quotes a response or a payload.
//  5. Relays never encode with a schema version that has rules for serializers, such as encryption.
//     They use a version older than that one only if the settings pin it (rules.go).
//  6. Binary Avro is framed only with a pinned version, or with the only one that its subject had
//     when it was last read. Otherwise the event waits without using up an attempt (pins.go).
package registry
