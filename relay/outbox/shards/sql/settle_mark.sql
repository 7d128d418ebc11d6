-- Marks the rows of settle_lock.sql as sent if they stay in the table, either for their retention
-- or because a foreign key, trigger or policy prevents their deletion.
/* relayfleet:settle_mark */
WITH locked AS MATERIALIZED (
    {{template "lockedRows" .}}
)
UPDATE {{.Table}} AS o SET {{.SentAt}} = {{.SentStamp}}
FROM locked AS c
WHERE {{template "hasPrimaryKeyOfC" .}}
  AND CASE WHEN o.{{.IsUnsent}} THEN true END;
