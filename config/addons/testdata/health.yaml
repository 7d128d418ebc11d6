# Statuses over the lifecycle of an OutboxRelay, with the health that each tool should report. The generation is
# always 2. Conditions are written as TYPE: STATUS message.
- name: just created, not reconciled yet
  status: {observedGeneration: -1}
  kstatus: InProgress
  argocd: Progressing
  message: the operator has not seen the newest spec yet
- name: the spec has changed since
  status:
    observedGeneration: 1
    conditions: {Ready: True relays are running}
  kstatus: InProgress
  argocd: Progressing
  message: the operator has not seen the newest spec yet
- name: relays start
  status:
    observedGeneration: 2
    conditions:
      Available: False no relay is ready
      DatabaseReachable: Unknown no relay has been able to look yet
      Reconciling: True relays with the current spec are being rolled out
      Ready: False no relay is ready yet
  kstatus: InProgress
  argocd: Progressing
  message: "relays with the current spec are being rolled out; Available=False: no relay is ready"
- name: no relay has started yet
  status:
    observedGeneration: 2
    conditions: {Ready: False no relay is ready yet}
  kstatus: InProgress
  argocd: Progressing
  message: no relay is ready yet
- name: the operator cannot tell
  status:
    observedGeneration: 2
    conditions: {Ready: Unknown the operator cannot tell}
  kstatus: InProgress
  argocd: Progressing
  message: the operator cannot tell
- name: healthy
  status:
    observedGeneration: 2
    conditions:
      Available: True 2 relays are ready
      DatabaseReachable: True the relays can use the database
      BrokerReachable: True the relays can publish to orders
      BacklogKnown: True a relay has reported the backlog recently
      BacklogWithinTarget: True the oldest event has waited for 1s
      FailedEvents: False no row is FAILED
      LeaseSafe: True the lease of 30s covers what was seen
      ScalingActive: True the size follows the backlog
      ScalingLimited: True one more relay is recommended than maxReplicas allows
      Ready: True relays are running
  kstatus: Current
  argocd: Healthy
  message: relays are running
- name: broker outage
  status:
    observedGeneration: 2
    conditions:
      BrokerReachable: False no connection to kafka:9092
      ScalingActive: False the broker cannot be reached
      Ready: True relays are running
  kstatus: Current
  argocd: Healthy
  message: "relays are running; BrokerReachable=False: no connection to kafka:9092; ScalingActive=False: the broker cannot be reached"
- name: events have failed and too many wait
  status:
    observedGeneration: 2
    conditions:
      BacklogOverLimit: True 2000 rows are more than 1000
      BacklogWithinTarget: False the oldest event has waited for 90s
      FailedEvents: True 3 rows are FAILED
      Ready: True relays are running
  kstatus: Current
  argocd: Healthy
  message: "relays are running; BacklogOverLimit=True: 2000 rows are more than 1000; BacklogWithinTarget=False: the oldest event has waited for 90s; FailedEvents=True: 3 rows are FAILED"
- name: stalled
  status:
    observedGeneration: 2
    conditions:
      DatabaseReachable: False the URI cannot be read
      Stalled: True the URI cannot be read
      Ready: False the URI cannot be read
  kstatus: Failed
  argocd: Degraded
  message: the URI cannot be read
- name: transient failure before any relay was ready
  status:
    observedGeneration: 2
    conditions:
      DatabaseReachable: False no connection to the database
      Ready: False no connection to the database
  kstatus: InProgress
  argocd: Progressing
  message: no connection to the database
- name: recovered
  status:
    observedGeneration: 2
    conditions:
      DatabaseReachable: True the relays can use the database
      Ready: True relays are running
  kstatus: Current
  argocd: Healthy
  message: relays are running
- name: suspended
  spec: {suspend: true}
  status:
    observedGeneration: 2
    conditions: {Ready: True the fleet is suspended}
  kstatus: Current
  argocd: Suspended
  message: the fleet is suspended
- name: suspending
  spec: {suspend: true}
  status:
    observedGeneration: 2
    conditions:
      Reconciling: True relays are ending
      Ready: True the fleet is suspended
  kstatus: InProgress
  argocd: Progressing
  message: relays are ending
- name: being deleted
  deleted: true
  status:
    observedGeneration: 2
    conditions: {Ready: True relays are running}
  kstatus: Terminating
  argocd: Progressing
  message: it is being deleted
