# Every alert has its section in docs/operations/alerts.md, and is tested in hack/prometheus.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: relayfleet
  namespace: relayfleet-system
spec:
  groups:
  # What the operator knows of each fleet. One leader at a time has these metrics; `max by` spares the change of leaders.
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
        description: They will not be published until somebody decides about them.
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetfailedevents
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
        description: The backlog has been older than its target for a quarter of an hour, and growing has not helped.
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
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: relays run, and none tells of the backlog'
        description: Events may be published all the same, but nobody knows, and the size of the fleet is held.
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
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: no relay can work, or the resource needs a correction'
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetnotready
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
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: a change does not get through'
        description: The relays of before go on as they are.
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
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: leaseDurationSeconds is too short for what relays need'
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetleaseunsafe
  # What the relays know: they need `podMonitor.mode: Create`, or labels namespace and name by another way.
  - name: relayfleet-relays
    rules:
    - alert: RelayfleetStaleRecords
      expr: sum by (namespace, name) (increase(relayfleet_refused_records_total{kind="stale"}[10m])) > 0
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: relays lose their claims before they have recorded what they sent'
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
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: more than 1 of 100 events had to be claimed again'
        description: Relays die with their claims, or their leases run out.
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetmanyreclaims
    - alert: RelayfleetOldSnapshot
      expr: max by (namespace, name) (relayfleet_table_findings{code="OldSnapshot"}) == 1
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: something keeps VACUUM from removing dead rows of the outbox'
        description: Claims slow down and the table grows until it is ended.
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetoldsnapshot
    - alert: RelayfleetRowsNobodyTakes
      expr: |-
        max by (namespace, name, code) (relayfleet_table_findings{code=~"RowsWithoutLease|RowsWithoutDueTime|RowsVanish"}) == 1
      for: 15m
      labels:
        severity: critical
      annotations:
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: the outbox has rows that no relay will ever publish ({{ $labels.code }})'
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
        summary: '{{ $labels.namespace }}/{{ $labels.name }}: claims read more than they take ({{ $labels.code }})'
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetindexunusable
  # Without a leader nobody sizes the fleets, and the first group above is silent.
  - name: relayfleet-operator
    rules:
    - alert: RelayfleetNoOperator
      expr: absent(leader_election_master_status{name="relayfleet-controller"} == 1)
      for: 10m
      labels:
        severity: critical
      annotations:
        summary: no operator of Relayfleet is at work, or Prometheus cannot read its metrics
        description: Relays go on publishing; nobody changes their number or tells how they are.
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetnooperator
    - alert: RelayfleetUpgradeStuck
      # As many fleets wait as half an hour ago. One that does not get there gives up its place after an hour.
      expr: |-
        count(max by (namespace, exported_namespace, name) (relayfleet_fleet_outdated) == 1)
        >= count(max by (namespace, exported_namespace, name) (relayfleet_fleet_outdated offset 30m) == 1)
      for: 15m
      labels:
        severity: warning
      annotations:
        summary: '{{ $value }} fleets wait for the relays of this version of the operator, and none has got them for half an hour'
        runbook_url: https://github.com/relayfleet/relayfleet/blob/main/docs/operations/alerts.md#relayfleetupgradestuck
