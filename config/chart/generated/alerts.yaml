# Every alert has its section in docs/operations/alerts.md, and is tested in hack/prometheus.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: relayfleet
  namespace: relayfleet-system
spec:
  groups:
  # Fleet metrics, exported by the operator's leader. `max by` keeps an alert stable across a leader change.
  # OpenShift moves the fleet's namespace to exported_namespace; label_replace brings it back.
  - name: relayfleet-fleets
    rules:
    - alert: RelayfleetFailedEvents
      expr: |-
        max by (namespace, exported_namespace, name) (label_replace(
          relayfleet_fleet_failed_rows,
          "namespace", "$1", "exported_namespace", "(.+)"
        )) > 0
      for: 1m
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: {{ $value }} events are FAILED'
        description: These events are not published until you replay them.
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetfailedevents
    - alert: RelayfleetEventsBlocked
      expr: |-
        max by (namespace, exported_namespace, name) (label_replace(
          relayfleet_fleet_blocked_rows > 0
          and relayfleet_fleet_oldest_unsent_age_seconds > 300,
          "namespace", "$1", "exported_namespace", "(.+)"
        ))
      for: 1m
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: {{ $value }} events are blocked by an earlier event'
        description: >-
          {{ $own := printf "{name=%q, exported_namespace=%q}" $labels.name $labels.namespace -}}
          {{ $plain := printf "{name=%q, exported_namespace='', namespace=%q}" $labels.name $labels.namespace -}}
          The oldest unsent event is
          {{ with query (printf "max(relayfleet_fleet_oldest_unsent_age_seconds%s or relayfleet_fleet_oldest_unsent_age_seconds%s)" $own $plain) }}{{ . | first | value | humanizeDuration }}{{ end }} old.
          {{- with query (printf "group by (id) (relayfleet_fleet_blocked_by%s or relayfleet_fleet_blocked_by%s)" $own $plain) }}
          They wait behind the FAILED rows{{ range sortByLabel "id" . }} {{ .Labels.id }}{{ end }}.{{ end }}
          With ordering mode Table, all events wait.
          Counting stops at 10,000.
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleeteventsblocked
    - alert: RelayfleetEventsInDoubt
      # The rise within an hour. increase() would miss one during a leader change, and count a restored total as a rise.
      expr: |-
        max by (namespace, exported_namespace, name) (label_replace(
          relayfleet_fleet_events_in_doubt,
          "namespace", "$1", "exported_namespace", "(.+)"
        )) - min by (namespace, exported_namespace, name) (label_replace(
          min_over_time(relayfleet_fleet_events_in_doubt[1h]),
          "namespace", "$1", "exported_namespace", "(.+)"
        )) > 0
      for: 1m
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: {{ $value }} events may have been published twice in the last hour'
        description: Nothing is lost. The relays' logs have the cause and the IDs.
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleeteventsindoubt
    - alert: RelayfleetBacklogOverTarget
      expr: |-
        max by (namespace, exported_namespace, name) (label_replace(
          relayfleet_fleet_backlog_age_seconds
          and relayfleet_fleet_backlog_within_target == 0,
          "namespace", "$1", "exported_namespace", "(.+)"
        ))
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: an event has been waiting for {{ $value | humanizeDuration }}'
        description: The backlog has been older than its target for 15 minutes, and scaling has not fixed it.
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetbacklogovertarget
    - alert: RelayfleetBacklogOverLimit
      expr: |-
        max by (namespace, exported_namespace, name) (label_replace(
          relayfleet_fleet_backlog_over_limit,
          "namespace", "$1", "exported_namespace", "(.+)"
        )) == 1
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: the outbox is larger than spec.backlog allows'
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetbacklogoverlimit
    - alert: RelayfleetSuspended
      # Only a suspended fleet wants no relays. last_over_time keeps the six hours running while the operator restarts.
      expr: |-
        max by (namespace, exported_namespace, name) (label_replace(
          last_over_time(relayfleet_fleet_desired_relays[15m]),
          "namespace", "$1", "exported_namespace", "(.+)"
        )) == 0
      for: 6h
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: the fleet has been suspended for at least six hours'
        description: Events wait in the outbox, and no relay measures its size.
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetsuspended
    - alert: RelayfleetNoRelayAnswers
      expr: |-
        max by (namespace, exported_namespace, name) (label_replace(
          relayfleet_fleet_backlog_known == 0
          unless (relayfleet_fleet_database_reachable == 0 or relayfleet_fleet_schema_valid == 0),
          "namespace", "$1", "exported_namespace", "(.+)"
        ))
      for: 10m
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: relays are running, but none reports the backlog'
        description: Relays may still be publishing. The operator does not scale the fleet without reports.
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetnorelayanswers
    - alert: RelayfleetDatabaseUnreachable
      expr: |-
        max by (namespace, exported_namespace, name) (label_replace(
          relayfleet_fleet_database_reachable,
          "namespace", "$1", "exported_namespace", "(.+)"
        )) == 0
      for: 5m
      labels:
        severity: critical
      annotations:
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: relays cannot use the database'
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetdatabaseunreachable
    - alert: RelayfleetBrokerUnreachable
      expr: |-
        max by (namespace, exported_namespace, name) (label_replace(
          relayfleet_fleet_broker_reachable,
          "namespace", "$1", "exported_namespace", "(.+)"
        )) == 0
      for: 5m
      labels:
        severity: critical
      annotations:
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: relays cannot publish to the broker'
        description: 'Nothing is lost: events wait in the outbox.'
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetbrokerunreachable
    - alert: RelayfleetWrongTopic
      # If no other topic flows, RelayfleetBrokerUnreachable fires too. A restarted relay names the topic again at the next retry.
      expr: |-
        max by (namespace, exported_namespace, name, topic) (label_replace(
          max_over_time(relayfleet_fleet_wrong_topic[2m]),
          "namespace", "$1", "exported_namespace", "(.+)"
        ))
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: rows name the topic {{ $labels.topic }}, which is missing or forbidden'
        description: These rows are retried. With ordering by key they block later events of their keys, and with mode Table all later events.
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetwrongtopic
    - alert: RelayfleetSchemaRegistryUnreachable
      expr: |-
        max by (namespace, exported_namespace, name) (label_replace(
          relayfleet_fleet_schema_registry_reachable,
          "namespace", "$1", "exported_namespace", "(.+)"
        )) == 0
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: relays cannot read schemas'
        description: 'Cached schemas serve. Other events wait in the outbox, and new relays do not start.'
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetschemaregistryunreachable
    - alert: RelayfleetNotPublishing
      expr: |-
        max by (namespace, exported_namespace, name) (label_replace(
          relayfleet_fleet_publishing == 0
          unless (relayfleet_fleet_database_reachable == 0 or relayfleet_fleet_broker_reachable == 0),
          "namespace", "$1", "exported_namespace", "(.+)"
        ))
      for: 5m
      labels:
        severity: critical
      annotations:
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: publishing has stopped'
        description: >-
          {{ $own := printf "{name=%q, exported_namespace=%q}" $labels.name $labels.namespace -}}
          {{ $plain := printf "{name=%q, exported_namespace='', namespace=%q}" $labels.name $labels.namespace -}}
          Nothing is lost: events wait in the outbox. The condition Publishing has the best known cause.
          {{- with query (printf "group by (id) (relayfleet_fleet_blocked_by%s or relayfleet_fleet_blocked_by%s)" $own $plain) }}
          With ordering mode Table, all events wait behind the FAILED rows{{ range sortByLabel "id" . }} {{ .Labels.id }}{{ end }}.{{ end }}
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetnotpublishing
    - alert: RelayfleetNotReady
      expr: |-
        max by (namespace, exported_namespace, name) (label_replace(
          relayfleet_fleet_ready == 0
          unless (relayfleet_fleet_database_reachable == 0 or relayfleet_fleet_broker_reachable == 0),
          "namespace", "$1", "exported_namespace", "(.+)"
        ))
      for: 15m
      labels:
        severity: critical
      annotations:
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: no relay is ready, or the configuration needs a fix'
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetnotready
    - alert: RelayfleetRelaysMissing
      # A rollout, a failed dependency and a fleet without any ready relay have their own alerts.
      expr: |-
        max by (namespace, exported_namespace, name) (label_replace(
          relayfleet_fleet_desired_relays - (relayfleet_fleet_ready_relays > 0)
          unless (relayfleet_fleet_reconciling == 1 or relayfleet_fleet_ready == 0 or relayfleet_fleet_database_reachable == 0
            or relayfleet_fleet_broker_reachable == 0 or relayfleet_fleet_schema_registry_reachable == 0),
          "namespace", "$1", "exported_namespace", "(.+)"
        )) > 0
      for: 5m
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: {{ $value }} of the desired relays are not ready'
        description: The other relays keep publishing. The condition Available has the cause.
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetrelaysmissing
    - alert: RelayfleetChangeStuck
      expr: |-
        max by (namespace, exported_namespace, name) (label_replace(
          relayfleet_fleet_reconciling,
          "namespace", "$1", "exported_namespace", "(.+)"
        )) == 1
      for: 30m
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: a rollout is stuck'
        description: Relays with the previous configuration keep running.
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetchangestuck
    - alert: RelayfleetLeaseUnsafe
      expr: |-
        max by (namespace, exported_namespace, name) (label_replace(
          relayfleet_fleet_lease_safe,
          "namespace", "$1", "exported_namespace", "(.+)"
        )) == 0
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: leaseDurationSeconds is too short for the measured latencies'
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetleaseunsafe
  # Relay metrics. They need `podMonitor.mode: Create`, or another scrape config that adds the labels namespace and name.
  - name: relayfleet-relays
    rules:
    - alert: RelayfleetStaleRecords
      expr: sum by (namespace, name) (increase(relayfleet_refused_records_total{kind="stale"}[10m])) > 0
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: relays lose their claims before they record the outcomes'
        description: Those events are published twice.
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetstalerecords
    - alert: RelayfleetManyReclaims
      expr: |-
        sum by (namespace, name) (rate(relayfleet_reclaimed_events_total[10m]))
        > 0.01 * sum by (namespace, name) (rate(relayfleet_published_events_total[10m]))
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: more than 1% of events were reclaimed'
        description: Relays are crashing, or their leases expire.
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetmanyreclaims
    - alert: RelayfleetOldSnapshot
      expr: max by (namespace, name) (relayfleet_table_findings{code="OldSnapshot"}) == 1
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: an old snapshot keeps VACUUM from removing dead rows of the outbox'
        description: The table grows until the snapshot is released.
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetoldsnapshot
    - alert: RelayfleetRowsNobodyTakes
      expr: |-
        max by (namespace, name, code) (relayfleet_table_findings{code=~"RowsWithoutLease|RowsWithoutDueTime|RowsVanish|MarkChanged"}) == 1
      for: 15m
      labels:
        severity: critical
      annotations:
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: the outbox may have rows that no relay will ever publish ({{ $labels.code }})'
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetrowsnobodytakes
    - alert: RelayfleetRetentionStopped
      expr: max by (namespace, name, code) (relayfleet_table_findings{code=~"ForeignKeys|DeleteDenied"}) == 1
      for: 1h
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: published rows are not deleted ({{ $labels.code }})'
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetretentionstopped
    - alert: RelayfleetIndexUnusable
      expr: |-
        max by (namespace, name, code) (relayfleet_table_findings{code=~"IndexMissing|IndexInvalid|IndexDifferent|PlanUnsuitable"}) == 1
      for: 1h
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: claims cannot use a suitable index ({{ $labels.code }})'
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetindexunusable
  # Without a leader, fleets are not scaled and the relayfleet-fleets alerts cannot fire.
  - name: relayfleet-operator
    rules:
    - alert: RelayfleetNoOperator
      expr: absent(leader_election_master_status{name="relayfleet-controller"} == 1)
      for: 10m
      labels:
        severity: critical
      annotations:
        summary: the Relayfleet operator has no leader, or Prometheus cannot read its metrics
        description: Relays keep publishing, but fleets are not scaled and their status is not updated.
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetnooperator
    - alert: RelayfleetUpgradeStuck
      # The number of outdated fleets has not fallen in 30 minutes. The operator moves past a stuck fleet after an hour.
      expr: |-
        count(max by (namespace, exported_namespace, name) (relayfleet_fleet_outdated) == 1)
        >= count(max by (namespace, exported_namespace, name) (relayfleet_fleet_outdated offset 30m) == 1)
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: '{{ $value }} fleets are waiting for a relay upgrade, with no progress for 30 minutes'
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetupgradestuck
