-- Makes waiting rows of the selected topics FAILED and writes the audit records, in one statement.
-- It skips locked rows, so it cannot deadlock with a relay. With claims by shard it also sets the
-- due time, so that a row is retried if a user clears its failure time by hand.
/* relayfleet:mark_failed */
WITH locked AS MATERIALIZED (
    SELECT {{template "idAndPartitionKey" .}}, {{.ErrorText}} AS error
    FROM {{.Table}} AS o
    WHERE o.{{.ID}} = ANY (@ids::{{.IDType}}[])
      {{- template "andInPartitions" .}}
      AND ({{template "mayBeMarked" .}}) IS TRUE
      AND {{template "hasSelectedTopic" .}}
      AND {{template "isNotReplayed" .}}
    FOR NO KEY UPDATE OF o SKIP LOCKED
), replayed AS (
    UPDATE {{.Table}} AS o
    SET {{template "failedColumns" .}}
        {{- if .LastError}},
        {{.LastError}} = {{template "markedError" .}}
        {{- end}}
    FROM locked AS c
    WHERE o.{{.ID}} = ANY (ARRAY[c.id])
      {{- if .PartitionKey}}
      AND o.{{.PartitionKey}} = ANY (ARRAY[c.partition_key])
      {{- end}}
    RETURNING o.{{.ID}} AS id, {{.PartitionText}} AS partition, COALESCE(o.{{.EventID}}::text, o.{{.ID}}::text) AS event, c.error
{{template "writeAuditRecords" .}};
