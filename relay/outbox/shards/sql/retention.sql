-- Deletes a small batch of old published rows. It has no WITH, which PostgreSQL refuses on a table
-- with a DO ALSO rule.
/* relayfleet:retention */
DELETE FROM {{.Table}} AS o
USING (
    SELECT o.{{.ID}} AS id, {{.PartitionText}} AS partition
    FROM {{.Table}} AS o
    WHERE o.{{.SentTime}} >= GREATEST(@sent_from::timestamptz, {{.EarliestSentTime}})
      AND o.{{.SentTime}} < (statement_timestamp() - @window::interval)
      {{- if .SentIsFlag}}
      AND o.{{.IsSent}}
      {{- end}}
      {{- template "andInFilter" .}}
      AND NOT {{template "isReferenced" .}}
    ORDER BY o.{{.SentTime}}
    LIMIT {{.Limit}}
    FOR UPDATE SKIP LOCKED
) AS c
WHERE {{template "hasPrimaryKeyOfC" .}};
