-- The rows of drain_left.sql, each with its due time: all queued ones, and the first delayed row of
-- each key that no FAILED row halts. If that row is marked as blocked, unblock.sql will make it
-- due.
{{define "rowsFromTheStart" -}}
SELECT q.id, '-infinity'::timestamptz AS due
    FROM (SELECT n AS shard, -9223372036854775807 - 1 AS first, @highest::int8 AS last FROM generate_series(0::int8, {{.LastShard}}) AS n) AS s
    CROSS JOIN LATERAL (
        SELECT o.{{.ID}} AS id
        {{template "fromQueuedRows" .}}) AS q
    UNION ALL
    SELECT k.id, CASE WHEN k.due = 'infinity' THEN '-infinity' ELSE k.due END
    FROM (
        SELECT
               {{- if .ByKey}}
               DISTINCT ON ({{.KeyHash}})
               {{- end}}
               o.{{.ID}} AS id, {{.KeyHash}} AS key_hash, o.{{.Order}} AS number,
               o.{{.NextAttemptAt}} AS due, -9223372036854775807 - 1 AS first
        FROM {{.Table}} AS o
        WHERE {{template "isDelayed" .}}
          AND o.{{.Order}} <= @highest::int8 AND o.{{.Order}} <> ALL (@pending_removal::int8[])
        ORDER BY {{.KeyHash}}, o.{{.Order}}) AS k
    WHERE (k.number > {{template "haltedAt" .}}) IS NOT TRUE
{{- end}}
