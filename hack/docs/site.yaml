# The site's configuration for Zensical, in the format of mkdocs.yml. stage.py adds the addresses of site and repository.
site_name: Relayfleet
site_description: Publish a PostgreSQL outbox table to Kafka.
extra_css: [site.css]

theme:
  font: false # The reader's own fonts: the site loads nothing from another host.
  features: [content.code.copy, navigation.footer, navigation.indexes, navigation.top, search.highlight]

validation:
  invalid_links: true
  invalid_link_anchors: true

# Only syntax that GitHub renders too.
markdown_extensions:
- tables
- sane_lists
- pymdownx.highlight
- pymdownx.superfences
- toc:
    permalink: true
    slugify: {object: pymdownx.slugs.slugify, kwds: {case: lower}} # GitHub's anchors

# Every page of docs must be listed. A page without a name here goes by its first heading.
nav:
- Overview: README.md
- Get started:
  - demo.md
  - On a laptop: quickstart.md
  - On Kubernetes: quickstart-kubernetes.md
  - concepts.md
  - claim-loop.md
  - glossary.md
- Evaluate:
  - guarantees.md
  - comparison.md
  - benchmarks.md
  - guides/selftest.md
  - faq.md
  - tested.md
- Your application:
  - guides/writing-events.md
  - guides/migrations.md
  - guides/migrations-owner.md
  - guides/migrations-recovery.md
  - guides/consuming-events.md
  - guides/ordering.md
  - guides/exactly-once.md
  - guides/schema-registry.md
  - guides/cloudevents-and-traces.md
  - guides/tenants.md
  - guides/scheduled-events.md
  - guides/testing-your-application.md
- Set up a fleet:
  - guides/provision.md
  - guides/cloudnativepg-strimzi.md
  - guides/tables.md
  - guides/connections.md
  - guides/brokers.md
  - guides/aws-iam.md
  - guides/azure.md
  - guides/google-cloud.md
  - guides/destination.md
  - guides/sizing.md
  - guides/scaling.md
  - guides/gitops.md
  - guides/standalone.md
- Migrate:
  - guides/from-debezium.md
  - guides/existing-tables.md
  - guides/existing-tables-recipes.md
  - guides/libraries.md
  - guides/claims-in-rows.md
- Operate:
  - operations/install.md
  - operations/checklist.md
  - operations/database.md
  - operations/monitoring.md
  - operations/troubleshooting.md
  - operations/alerts.md
  - operations/failed-events.md
  - operations/kubectl-plugin.md
  - operations/restore.md
  - operations/move-kafka.md
  - operations/upgrade.md
  - operations/security.md
- Reference:
  - reference/fields.md
  - reference/settings.md
  - reference/commands.md
  - reference/plugin.md
  - reference/manager-flags.md
  - reference/chart-values.md
  - reference/uri-parameters.md
  - reference/presets.md
  - reference/tables.md
  - reference/conditions.md
  - reference/findings.md
  - reference/messages.md
  - reference/schemas.md
  - reference/metrics.md
  - reference/delivery.md
  - reference/clients.md
  - reference/database-load.md
  - reference/security-limits.md
  - licences.md
- Contribute:
  - contributing/architecture.md
  - contributing/invariants.md
  - contributing/testing.md
  - contributing/performance.md
  - contributing/scaling-simulation.md
  - contributing/releasing.md
  - Decisions:
    - contributing/decisions/README.md
    - contributing/decisions/0001-planner-settings.md
    - contributing/decisions/0002-lz4.md
    - contributing/decisions/0003-broker-errors.md
    - contributing/decisions/0004-debezium-messages.md
    - contributing/decisions/0005-slow-brokers.md
    - contributing/decisions/0006-one-fleet-per-table.md
    - contributing/decisions/0007-metrics-access.md
    - contributing/decisions/0008-size-of-a-fleet.md
    - contributing/decisions/0009-status-writes.md
    - contributing/decisions/0010-one-observer.md
    - contributing/decisions/0011-configuration-once.md
    - contributing/decisions/0012-constraint-checks.md
    - contributing/decisions/0013-plain-sql.md
    - contributing/decisions/0014-claims-by-shard.md
    - contributing/decisions/0015-two-programs.md
    - contributing/decisions/0016-record-encoding.md
    - contributing/decisions/0017-wake-up-trigger.md
    - contributing/decisions/0018-journal.md
    - contributing/decisions/0019-shaping-libraries.md
    - contributing/decisions/0020-one-api-version.md
    - contributing/decisions/0021-spares.md
