# For every alert, in the order of the rules: series on which it fires, and nothing else with it, and series on
# which nothing does. One sample a minute: `1x4` is five of them, `_x4` are four without a sample, `0+3x9` rises.

- alert: RelayfleetFailedEvents
  series: |
    relayfleet_fleet_failed_rows{namespace="shop", name="orders"} 0x9 3x100
    relayfleet_fleet_failed_rows{namespace="shop", name="letters"} 0x110
  fires: 11
  for: {namespace: shop, name: orders}
  quiet: |
    relayfleet_fleet_failed_rows{namespace="shop", name="orders"} 0x9 3 0x100

- alert: RelayfleetEventsBlocked
  series: |
    relayfleet_fleet_blocked_rows{namespace="shop", name="orders"} 0x9 40x100
    relayfleet_fleet_oldest_unsent_age_seconds{namespace="shop", name="orders"} 0x9 0+60x100
    relayfleet_fleet_blocked_by{namespace="shop", name="orders", id="4711"} _x10 1x100
  fires: 17
  describes: The oldest unsent event is 7m 0s old. They wait behind the FAILED rows 4711. With ordering mode Table, all events wait.
  for: {namespace: shop, name: orders}
  # Retries that soon succeed, and an event that is scheduled for later.
  quiet: |
    relayfleet_fleet_blocked_rows{namespace="shop", name="orders"} 40x110
    relayfleet_fleet_oldest_unsent_age_seconds{namespace="shop", name="orders"} 20x110
    relayfleet_fleet_blocked_rows{namespace="shop", name="letters"} 0x110
    relayfleet_fleet_oldest_unsent_age_seconds{namespace="shop", name="letters"} 0+60x110

- alert: RelayfleetEventsInDoubt
  # The total rises while the leader changes.
  series: |
    relayfleet_fleet_events_in_doubt{namespace="shop", name="orders", pod="a"} 40x9 _x100
    relayfleet_fleet_events_in_doubt{namespace="shop", name="orders", pod="b"} _x10 41x100
  fires: 11
  for: {namespace: shop, name: orders}
  # An old total, and one that a restore has lowered.
  quiet: |
    relayfleet_fleet_events_in_doubt{namespace="shop", name="orders"} 40x110
    relayfleet_fleet_events_in_doubt{namespace="shop", name="letters"} 40x9 30x100

- alert: RelayfleetBacklogOverTarget
  # The leader changes meanwhile.
  series: |
    relayfleet_fleet_backlog_age_seconds{namespace="shop", name="orders", pod="a"} 10x9 50+60x9 _x100
    relayfleet_fleet_backlog_age_seconds{namespace="shop", name="orders", pod="b"} _x20 650+60x90
    relayfleet_fleet_backlog_within_target{namespace="shop", name="orders", pod="a"} 1x9 0x9 _x100
    relayfleet_fleet_backlog_within_target{namespace="shop", name="orders", pod="b"} _x20 0x90
  fires: 25
  for: {namespace: shop, name: orders}
  # Trouble of ten minutes that passes while the fleet grows, again and again.
  quiet: |
    relayfleet_fleet_backlog_age_seconds{namespace="shop", name="orders"} 10x9 50x9 10x9 50x9 10x80
    relayfleet_fleet_backlog_within_target{namespace="shop", name="orders"} 1x9 0x9 1x9 0x9 1x80

- alert: RelayfleetBacklogOverLimit
  series: relayfleet_fleet_backlog_over_limit{namespace="shop", name="orders"} 0x9 1x100
  fires: 15
  for: {namespace: shop, name: orders}
  quiet: relayfleet_fleet_backlog_over_limit{namespace="shop", name="orders"} 0x110

- alert: RelayfleetSuspended
  # No manager reports for twelve minutes, and then another one leads.
  series: |
    relayfleet_fleet_desired_relays{namespace="shop", name="orders", pod="a"} 2x9 0x189 stale
    relayfleet_fleet_desired_relays{namespace="shop", name="orders", pod="b"} _x212 0x200
  fires: 370
  for: {namespace: shop, name: orders}
  # Two suspensions of three and a half hours, a fleet that is deleted while suspended, and one that runs.
  quiet: |
    relayfleet_fleet_desired_relays{namespace="shop", name="orders"} 0x210 1 0x210
    relayfleet_fleet_desired_relays{namespace="shop", name="deleted"} 0x300 stale
    relayfleet_fleet_desired_relays{namespace="shop", name="running"} 1x420

- alert: RelayfleetNoRelayAnswers
  # Without a report, the database metric is absent.
  series: |
    relayfleet_fleet_backlog_known{namespace="shop", name="orders"} 1x9 0x100
    relayfleet_fleet_database_reachable{namespace="shop", name="orders"} 1x9 _x100
    relayfleet_fleet_ready{namespace="shop", name="orders"} 1x110
  fires: 20
  for: {namespace: shop, name: orders}
  # A rollout, and a table that is being altered.
  quiet: |
    relayfleet_fleet_backlog_known{namespace="shop", name="orders"} 1x9 0x4 1x29 0x9 1x70
    relayfleet_fleet_schema_valid{namespace="shop", name="orders"} 1x40 0x9 1x70

- alert: RelayfleetDatabaseUnreachable
  series: |
    relayfleet_fleet_database_reachable{namespace="shop", name="orders"} 1x9 0x100
    relayfleet_fleet_backlog_known{namespace="shop", name="orders"} 1x9 0x100
    relayfleet_fleet_ready{namespace="shop", name="orders"} 1x9 0x100
  fires: 15
  for: {namespace: shop, name: orders}
  # A fail-over.
  quiet: |
    relayfleet_fleet_database_reachable{namespace="shop", name="orders"} 1x9 0x3 1x100

- alert: RelayfleetBrokerUnreachable
  series: |
    relayfleet_fleet_broker_reachable{namespace="shop", name="orders"} 1x9 0x100
    relayfleet_fleet_ready{namespace="shop", name="orders"} 1x9 0x100
    relayfleet_fleet_publishing{namespace="shop", name="orders"} 1x9 0x100
  fires: 15
  for: {namespace: shop, name: orders}
  quiet: relayfleet_fleet_broker_reachable{namespace="shop", name="orders"} 1x9 0x3 1x100

- alert: RelayfleetWrongTopic
  # Other topics flow, so no critical alert fires.
  series: |
    relayfleet_fleet_wrong_topic{namespace="shop", name="orders", topic="ordres"} _x10 1x100
    relayfleet_fleet_broker_reachable{namespace="shop", name="orders"} 1x110
  fires: 15
  for: {namespace: shop, name: orders, topic: ordres}
  # A topic that is created a moment after its first rows.
  quiet: relayfleet_fleet_wrong_topic{namespace="shop", name="orders", topic="refunds"} _x10 1x1 stale

- alert: RelayfleetSchemaRegistryUnreachable
  series: relayfleet_fleet_schema_registry_reachable{namespace="shop", name="orders"} 1x9 0x100
  fires: 15
  for: {namespace: shop, name: orders}
  quiet: relayfleet_fleet_schema_registry_reachable{namespace="shop", name="orders"} 1x9 0x3 1x100

- alert: RelayfleetNotPublishing
  series: |
    relayfleet_fleet_publishing{namespace="shop", name="orders"} 1x9 0x100
    relayfleet_fleet_database_reachable{namespace="shop", name="orders"} 1x110
    relayfleet_fleet_broker_reachable{namespace="shop", name="orders"} 1x110
  fires: 15
  for: {namespace: shop, name: orders}
  quiet: relayfleet_fleet_publishing{namespace="shop", name="orders"} 1x9 0x3 1x100

- alert: RelayfleetNotPublishing
  # A FAILED event halts a fleet with ordering mode Table.
  series: |
    relayfleet_fleet_publishing{namespace="shop", name="orders"} 1x9 0x100
    relayfleet_fleet_blocked_by{namespace="shop", name="orders", id="4711"} _x10 1x100
    relayfleet_fleet_blocked_by{namespace="shop", name="letters", id="12"} 1x110
  fires: 15
  describes: cause. With ordering mode Table, all events wait behind the FAILED rows 4711.
  for: {namespace: shop, name: orders}
  quiet: relayfleet_fleet_blocked_by{namespace="shop", name="letters", id="12"} 1x110

- alert: RelayfleetNotReady
  series: |
    relayfleet_fleet_ready{namespace="shop", name="orders"} 1x9 0x100
    relayfleet_fleet_stalled{namespace="shop", name="orders"} 0x9 1x100
    relayfleet_fleet_database_reachable{namespace="shop", name="orders"} 1x110
    relayfleet_fleet_broker_reachable{namespace="shop", name="orders"} 1x110
  fires: 25
  for: {namespace: shop, name: orders}
  # It has been applied before its Secret.
  quiet: |
    relayfleet_fleet_ready{namespace="shop", name="orders"} _x9 0x9 1x100

- alert: RelayfleetRelaysMissing
  series: |
    relayfleet_fleet_desired_relays{namespace="shop", name="orders"} 1x9 2x100
    relayfleet_fleet_ready_relays{namespace="shop", name="orders"} 1x110
  fires: 15
  for: {namespace: shop, name: orders}
  # A node that comes in time, a rollout, a suspension, and relays that wait for a dependency.
  quiet: |
    relayfleet_fleet_desired_relays{namespace="shop", name="orders"} 1x9 2x100
    relayfleet_fleet_ready_relays{namespace="shop", name="orders"} 1x13 2x96
    relayfleet_fleet_desired_relays{namespace="shop", name="letters"} 2x19 0x90
    relayfleet_fleet_ready_relays{namespace="shop", name="letters"} 1x19 0x90
    relayfleet_fleet_reconciling{namespace="shop", name="letters"} 1x19 0x90
    relayfleet_fleet_desired_relays{namespace="shop", name="bills"} 2x110
    relayfleet_fleet_ready_relays{namespace="shop", name="bills"} 1x7 2x100
    relayfleet_fleet_broker_reachable{namespace="shop", name="bills"} 0x3 1x100

- alert: RelayfleetChangeStuck
  series: |
    relayfleet_fleet_reconciling{namespace="shop", name="orders"} 0x9 1x100
    relayfleet_fleet_ready{namespace="shop", name="orders"} 1x110
  fires: 40
  for: {namespace: shop, name: orders}
  quiet: relayfleet_fleet_reconciling{namespace="shop", name="orders"} 0x9 1x19 0x80

- alert: RelayfleetLeaseUnsafe
  series: relayfleet_fleet_lease_safe{namespace="shop", name="orders"} 1x9 0x100
  fires: 25
  for: {namespace: shop, name: orders}
  quiet: relayfleet_fleet_lease_safe{namespace="shop", name="orders"} 1x9 0x9 1x80

- alert: RelayfleetStaleRecords
  series: |
    relayfleet_refused_records_total{kind="stale", namespace="shop", name="orders", pod="a"} 0x110
    relayfleet_refused_records_total{kind="stale", namespace="shop", name="orders", pod="b"} 0x9 5+5x100
  fires: 25
  for: {namespace: shop, name: orders}
  # One process stall, and rows that a consumer updated first, which is harmless.
  quiet: |
    relayfleet_refused_records_total{kind="stale", namespace="shop", name="orders", pod="a"} 0x9 500x100
    relayfleet_refused_records_total{kind="overtaken", namespace="shop", name="orders", pod="a"} 0+5x110

- alert: RelayfleetManyReclaims
  series: |
    relayfleet_published_events_total{namespace="shop", name="orders", pod="a"} 0+1000x110
    relayfleet_published_events_total{namespace="shop", name="orders", pod="b"} 0+1000x110
    relayfleet_reclaimed_events_total{namespace="shop", name="orders", pod="a"} 0x9 0+50x100
    relayfleet_reclaimed_events_total{namespace="shop", name="orders", pod="b"} 0x110
  fires: 30
  for: {namespace: shop, name: orders}
  # One of 200; and a relay that has died once.
  quiet: |
    relayfleet_published_events_total{namespace="shop", name="orders", pod="a"} 0+1000x110
    relayfleet_reclaimed_events_total{namespace="shop", name="orders", pod="a"} 0+5x110
    relayfleet_published_events_total{namespace="shop", name="letters", pod="a"} 0+1000x110
    relayfleet_reclaimed_events_total{namespace="shop", name="letters", pod="a"} 0x9 500x100

- alert: RelayfleetOldSnapshot
  series: |
    relayfleet_table_findings{code="OldSnapshot", namespace="shop", name="orders", pod="a"} NaN+0x4 0x4 1x100
    relayfleet_table_findings{code="OldSnapshot", namespace="shop", name="orders", pod="b"} NaN+0x110
  fires: 25
  for: {namespace: shop, name: orders}
  # A backup of ten minutes, and advice that can wait.
  quiet: |
    relayfleet_table_findings{code="OldSnapshot", namespace="shop", name="orders", pod="a"} 0x9 1x9 0x100
    relayfleet_table_findings{code="StrayLeases", namespace="shop", name="orders", pod="a"} 1x110

- alert: RelayfleetRowsNobodyTakes
  series: relayfleet_table_findings{code="RowsWithoutLease", namespace="shop", name="orders", pod="a"} 0x9 1x100
  fires: 25
  for: {namespace: shop, name: orders, code: RowsWithoutLease}
  quiet: relayfleet_table_findings{code="RowsWithoutLease", namespace="shop", name="orders", pod="a"} NaN+0x110

- alert: RelayfleetRowsNobodyTakes
  series: relayfleet_table_findings{code="MarkChanged", namespace="shop", name="orders", pod="a"} 0x9 1x100
  fires: 25
  for: {namespace: shop, name: orders, code: MarkChanged}
  quiet: relayfleet_table_findings{code="MarkChanged", namespace="shop", name="orders", pod="a"} 0x9 1x9 0x90

- alert: RelayfleetRetentionStopped
  series: relayfleet_table_findings{code="DeleteDenied", namespace="shop", name="orders", pod="a"} 0x9 1x100
  fires: 70
  for: {namespace: shop, name: orders, code: DeleteDenied}
  quiet: relayfleet_table_findings{code="DeleteDenied", namespace="shop", name="orders", pod="a"} 0x110

- alert: RelayfleetIndexUnusable
  series: relayfleet_table_findings{code="IndexMissing", namespace="shop", name="orders", pod="a"} 0x9 1x100
  fires: 70
  for: {namespace: shop, name: orders, code: IndexMissing}
  # One that is being made again.
  quiet: relayfleet_table_findings{code="IndexInvalid", namespace="shop", name="orders", pod="a"} 0x9 1x49 0x50

- alert: RelayfleetNoOperator
  series: |
    leader_election_master_status{name="relayfleet-controller", pod="a"} 1x9 0x110
    leader_election_master_status{name="relayfleet-controller", pod="b"} 0x110
  fires: 20
  quiet: |
    leader_election_master_status{name="relayfleet-controller", pod="a"} 1x9 0x110
    leader_election_master_status{name="relayfleet-controller", pod="b"} 0x11 1x110

- alert: RelayfleetUpgradeStuck
  # One fleet is upgraded, then the rollout stops.
  series: |
    relayfleet_fleet_outdated{namespace="shop", name="orders"} 0x9 1x4 0x100
    relayfleet_fleet_outdated{namespace="shop", name="letters"} 0x9 1x100
    relayfleet_fleet_outdated{namespace="shop", name="parcels"} 0x9 1x100
  fires: 60
  # The fleets are upgraded one after the other.
  quiet: |
    relayfleet_fleet_outdated{namespace="shop", name="orders"} 0x9 1x19 0x80
    relayfleet_fleet_outdated{namespace="shop", name="letters"} 0x9 1x39 0x60
    relayfleet_fleet_outdated{namespace="shop", name="parcels"} 0x9 1x59 0x40
