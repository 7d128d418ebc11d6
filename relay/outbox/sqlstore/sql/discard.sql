-- Moves FAILED rows into the audit table, in one statement. A row is kept as json, which unlike
-- jsonb accepts any payload. Rows with the same ids in several partitions share one audit record,
-- which then holds an array of them. IS TRUE keeps the planner from using any index but the primary
-- key.
/* relayfleet:discard */
WITH discarded AS (
    DELETE FROM {{.Table}} AS o
    WHERE o.{{.ID}} = ANY (@ids::{{.IDType}}[])
      {{- template "andInPartitions" .}}
      AND ({{template "isReplayable" .}}) IS TRUE
      AND (o.{{.ReplayTime}} < @before::timestamptz) IS NOT FALSE
      AND {{template "hasSelectedTopic" .}}
      AND {{template "isNotReplayed" .}}
    RETURNING o.{{.ID}} AS id, {{.PartitionText}} AS partition, COALESCE(o.{{.EventID}}::text, o.{{.ID}}::text) AS event,
              {{.ErrorText}} AS error, to_json(o.*) AS content
), recorded AS (
    {{- if .AuditHasName}}
    INSERT INTO {{.AuditTable}} (replay, event, id, outbox, reason, requested_by, previous_error, discarded_row, outbox_name)
    SELECT @replay::bytea, d.event, d.id::text, {{.TableName}}::regclass, @reason::text, @requested_by::text, min(d.error),
           CASE WHEN count(*) = 1 THEN (array_agg(d.content))[1] ELSE json_agg(d.content) END, {{.TableName}}
    {{- else}}
    INSERT INTO {{.AuditTable}} (replay, event, id, outbox, reason, requested_by, previous_error, discarded_row)
    SELECT @replay::bytea, d.event, d.id::text, {{.TableName}}::regclass, @reason::text, @requested_by::text, min(d.error),
           CASE WHEN count(*) = 1 THEN (array_agg(d.content))[1] ELSE json_agg(d.content) END
    {{- end}}
    FROM discarded AS d
    GROUP BY d.event, d.id
)
SELECT d.id, d.partition FROM discarded AS d;
