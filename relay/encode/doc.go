// Package encode is step 3 of a batch (relay/pipeline/batch.go). It turns the event of a row into
// the record that consumers expect:
//
//  1. The trace context of a column becomes headers (trace_context.go).
//  2. Key and payload are written as a converter of Kafka Connect writes them (converters.go,
//     connect_json.go).
//  3. Otherwise, with a schema registry, the payload is encoded with its schema and prefixed with
//     the schema's id (framing.go; packages registry and avro). If it fails the latest schema
//     version only because of unknown or missing fields, earlier versions are tried
//     (earlier_versions.go).
//  4. The attributes of CloudEvents become headers (cloudevents.go).
//
// A relay whose settings ask for none of this has no such step.
//
// # Invariants
//
//  1. The store's events stay unchanged. The publisher gets copies, in the same order.
//  2. An event that cannot be encoded gets a Refusal. The publisher treats that like a refusal by
//     the broker, so the event blocks the later events of its key, and no other.
//  3. An outdated cached schema never fails an event. Before a payload is rejected, its schema must
//     have been fetched after the batch was claimed. During a registry outage, the event waits
//     without using up an attempt. Only a payload that exceeds a limit (package limit) is rejected
//     at once, because processing it again would be costly.
//  4. If a batch is being resent for exactly-once delivery and one of its events must wait for the
//     registry, the whole batch waits. Kafka could not deduplicate a batch that lacks an event.
package encode
