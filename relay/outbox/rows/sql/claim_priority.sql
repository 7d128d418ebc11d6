-- Claims the highest priorities first. A share of each claim goes to the oldest rows, so that no
-- row starves. Priorities have no low watermark: if this statement times out, claim.sql replaces it
-- for a while.
/* relayfleet:claim_priority */
WITH oldest AS MATERIALIZED (
    SELECT {{template "idAndPartitionKey" .}},
           {{template "dueAt" .}} AS due,
           {{template "isClaimed" .}} AS reclaimed
    FROM {{.Table}} AS o
    WHERE {{template "isQueued" .}}
      AND {{template "dueAt" .}} <= statement_timestamp()
      {{- if not .InProgress}}
      AND o.{{.NextAttemptAt}} <= statement_timestamp()
      {{- end}}
    ORDER BY {{template "dueAt" .}}{{template "tieBreaker" .}}
    LIMIT {{.OldestLimit}}
    FOR UPDATE SKIP LOCKED
), urgent AS MATERIALIZED (
    SELECT {{template "idAndPartitionKey" .}},
           {{template "dueAt" .}} AS due,
           {{template "isClaimed" .}} AS reclaimed
    FROM {{.Table}} AS o
    WHERE {{template "isQueued" .}}
      AND {{template "dueAt" .}} <= statement_timestamp()
      {{- if not .InProgress}}
      AND o.{{.NextAttemptAt}} <= statement_timestamp()
      {{- end}}
      AND NOT COALESCE((SELECT jsonb_object_agg(a.id::text, true) FROM oldest AS a)
                       ? o.{{.ID}}::text, false)
    ORDER BY o.{{.Priority}} DESC,
             {{template "dueAt" .}}{{template "tieBreaker" .}}
    LIMIT (SELECT {{.Limit}} - count(*) FROM oldest)
    FOR UPDATE SKIP LOCKED
), candidate AS MATERIALIZED (
    SELECT * FROM oldest UNION ALL SELECT * FROM urgent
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
                   ? o.{{.ID}}::text, false) AS reclaimed,
          0 - o.{{.Priority}}::int8 AS ordinal;
{{- end}}
