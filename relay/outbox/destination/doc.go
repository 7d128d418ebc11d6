// Package destination keeps a table from changing its destination by accident. Published rows are deleted, so events that leave
// for the wrong topic are lost. A destination is a Kafka cluster, a default topic, and the source of a row's own topic.
//
// A protected fleet records itself and its destination in the table relayfleet_destination. Every relay obeys that record,
// whether its own fleet is protected or not:
//
//	the record names               the relay          a protected fleet then    another fleet then
//	this fleet                     may publish        updates the record        deletes it
//	the same destination           may publish        records itself            leaves it
//	what destination.replaces has  may publish        records itself            deletes it
//	anything else                  is refused
//
// A fleet is the UID of its OutboxRelay. Without the operator it is its namespace and name. A relay
// without those is the recorded fleet only from when it has recorded itself until it exits. So it
// follows a cluster that is replaced under it, as other fleets do, but a copy of its settings file
// whose address leads to another cluster is refused.
//
// # Invariants
//
//  1. A refused relay takes no ownership lock, so it cannot keep the recorded fleet from the table. Admit precedes the locks.
//  2. Only a relay that owns the table writes the record. Confirm follows the locks and judges the record again, so the verdict
//     also holds if the previous owner has written in between.
//  3. A write names the fleet whose record it replaces. Behind a pooler in transaction mode there are no locks, and of two fleets
//     that start together one thus loses, and is refused by its next Confirm.
//  4. A fleet records a destination only after the broker has passed its health check. A rollout to a missing topic records nothing.
//  5. A missing table of destinations, or a missing grant, stops no fleet.
//  6. No event goes to a cluster before Confirm has judged the record for that cluster's id. The
//     publisher asks Allows for each connection, because an address can lead to another cluster
//     without any failed health check.
//
// During a rollout that changes the topic, previous and new relays each write their own destination. Confirm repeats after
// ConfirmEvery, so the record ends up with the destination of the relays that stay.
package destination
