-- Deletes a small batch of old published rows.
/* relayfleet:retention */
WITH old AS MATERIALIZED (
    SELECT o.{{.ID}} AS id, {{.PartitionText}} AS partition
    FROM {{.Table}} AS o
    WHERE o.{{.SentAt}} < (statement_timestamp() - @window::interval)
      AND NOT {{template "isReferenced" .}}
    ORDER BY o.{{.SentAt}}
    LIMIT {{.Limit}}
    FOR UPDATE SKIP LOCKED
)
DELETE FROM {{.Table}} AS o
USING old AS c
WHERE {{template "hasPrimaryKeyOfC" .}};
