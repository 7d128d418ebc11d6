// Package destination keeps a table from changing its destination by accident. Published rows are
// deleted, so events that leave for the wrong topic are lost. A destination is a Kafka cluster, a
// default topic, and the source of a row's own topic.
//
// A protected fleet records itself and its destination in the table relayfleet_destination. Every
// relay obeys that record, whether its own fleet is protected or not:
//
//	the record names                  the relay     a protected fleet    an unprotected fleet
//	this OutboxRelay                  may publish   updates the record   deletes the record
//	this fleet, same destination      may publish   updates the record   deletes the record
//	another fleet, same destination   may publish   records itself       leaves the record
//	what destination.replaces names   may publish   records itself       deletes the record
//	anything else                     is refused
//
// A fleet is identified by the UID of its OutboxRelay or, without the operator, by its namespace
// and name. A copy of a settings file has those too, so only a UID allows another destination.
// There is one exception: a relay that has confirmed the record as its own continues if the cluster
// behind its address is replaced while it runs. A relay that starts after such a change is refused,
// unless a running one has updated the record.
//
// # Invariants
//
//  1. A refused relay takes no ownership lock, so it cannot keep the recorded fleet from the table.
//     Admit runs before the locks are taken.
//  2. Only a relay that owns the table writes the record. Confirm runs after the locks are taken
//     and judges the record again, so the verdict also holds if the previous owner has written in
//     between.
//  3. A write succeeds only if the record still names the fleet that the relay has read. Behind a
//     pooler in transaction mode there are no locks. If two fleets start together there, the write
//     of one fails, and its next Confirm refuses it.
//  4. A fleet records a destination only after the broker has passed its health check. A rollout to
//     a missing topic records nothing.
//  5. A missing table of destinations, or a missing grant, stops no fleet.
//  6. No event goes to a cluster before Confirm has judged the record for that cluster's id. The
//     publisher asks Allows for each connection, because an address can lead to another cluster
//     without any failed health check.
//  7. No fleet moves to another cluster unnoticed, or just because that cluster has answered first.
//     Confirm has the relay approve each move, which waits for all bootstrap servers and logs it.
//
// During a rollout that changes an OutboxRelay's topic, previous and new relays each write their
// own destination. Confirm repeats after ConfirmEvery, so the record ends up with the destination
// of the relays that stay. Without the operator, the previous relays are refused instead.
package destination
