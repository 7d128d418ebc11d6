-- Claims the oldest due rows. A waiting row is due at its next attempt; an expired claim is due at
-- the end of its lease. The queue index holds that time, so nothing is sorted. Suspected poison
-- events are left to claim_poison.sql.
--
-- MATERIALIZED: inlined, the locking subquery could run once per row and lock more rows each time.
-- The limit is a literal: a plan for an unknown limit scans the table.
-- ANY (ARRAY(...)) costs a third less than a join. The jsonb object serves as a hash set.
-- Payloads are left to read.sql, so that a relay that reads slowly holds no row locks.
/* relayfleet:claim */
WITH candidate AS MATERIALIZED (
    SELECT o.{{.ID}} AS id,
           {{- if .PartitionKey}}
           o.{{.PartitionKey}} AS partition_key,
           {{- end}}
           {{template "dueAt" .}} AS due,
           {{template "isClaimed" .}} AS reclaimed
    FROM {{.Table}} AS o
    WHERE {{template "isQueued" .}}
      AND {{template "dueAt" .}} <= statement_timestamp()
      AND {{template "dueAt" .}} >= @due_since::timestamptz
      {{- if not .InProgress}}
      AND o.{{.NextAttemptAt}} <= statement_timestamp()
      {{- end}}
    ORDER BY {{template "dueAt" .}}{{template "tieBreaker" .}}
    LIMIT {{.Limit}}
    FOR UPDATE SKIP LOCKED
)
{{- if .ListsOnly}}
{{template "listCandidates" .}}
{{- else}}
UPDATE {{.Table}} AS o
SET {{template "claimColumns" .}}
{{- if .PartitionKey}}
FROM candidate AS c
WHERE o.{{.ID}} = c.id AND o.{{.PartitionKey}} = c.partition_key
{{- else}}
WHERE o.{{.ID}} = ANY (ARRAY(SELECT c.id FROM candidate AS c))
{{- end}}
RETURNING {{template "claimResult" .}},
          (SELECT min(w.due) FROM candidate AS w) AS watermark,
          COALESCE((SELECT jsonb_object_agg(w.id::text, true) FROM candidate AS w WHERE w.reclaimed)
                   ? o.{{.ID}}::text, false) AS reclaimed;
{{- end}}
