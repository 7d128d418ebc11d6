name: Bug report
description: Relayfleet does not do what its manual says.
labels: [bug]
body:
- type: markdown
  attributes:
    value: If you have found a vulnerability, please [report it privately](https://github.com/relayfleet/relayfleet/security/policy) instead.
- type: textarea
  id: problem
  attributes:
    label: What happened?
    description: Say what you did, what you expected and what you saw instead.
  validations:
    required: true
- type: textarea
  id: versions
  attributes:
    label: Versions
    description: Give the versions of Relayfleet, PostgreSQL, Kafka and Kubernetes, and name any managed service or connection pooler.
  validations:
    required: true
- type: textarea
  id: bundle
  attributes:
    label: Support bundle
    description: >-
      Run `kubectl relayfleet bundle NAME -n NAMESPACE`, and drop the archive here. It contains no Secrets, payloads or event keys,
      but it does name your hosts, tables and topics, so look through it before you make it public.
      Without Kubernetes, paste the relay's log and its settings, with any passwords removed.
