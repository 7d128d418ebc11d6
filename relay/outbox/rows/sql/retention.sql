-- Deletes a small batch of old published rows. The advisory lock ("rfly" in ASCII) admits one relay
-- at a time. The second test of the status protects unpublished rows if the settings spell the same
-- numeric status in two ways. The statement has no WITH, which PostgreSQL refuses on a table with a
-- DO ALSO rule. The join uses ANY because with a plain =, a plan that was made for an empty table
-- repeats the subquery for each row.
/* relayfleet:retention */
DELETE FROM {{.Table}} AS o
USING (
    SELECT {{template "idAndPartitionKey" .}}
    FROM {{.Table}} AS o
    WHERE o.{{.Status}} = ANY ({{.Deletable}})
      AND o.{{.Status}} <> ALL ({{.Unpublished}}){{template "andInFilter" .}}
      AND o.{{.SentTime}} < (statement_timestamp() - @window::interval)
      AND (SELECT pg_try_advisory_xact_lock(
              (1919249785::int8 << 32)
              | {{.TableName}}::regclass::oid::int8))
    ORDER BY o.{{.SentTime}}{{template "tieBreaker" .}}
    LIMIT {{.Limit}}
    FOR UPDATE SKIP LOCKED
) AS d
WHERE o.{{.ID}} = ANY (ARRAY[d.id])
  {{- if .PartitionKey}}
  AND o.{{.PartitionKey}} = ANY (ARRAY[d.partition_key])
  {{- end}};
