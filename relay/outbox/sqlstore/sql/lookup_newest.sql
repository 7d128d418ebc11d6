-- Reads the newest rows for relayfleet compare, newest first, up to the one that exceeds the budget
-- of bytes. Without an index for that order it scans the table once, but sorts no payloads.
-- PostgreSQL evaluates only as much of a WITH query as is fetched, so it reads no later payload.
/* relayfleet:lookup_newest */
WITH newest AS MATERIALIZED (
    SELECT c.*, n.recency::text, {{template "contentBytes" .}} AS bytes
    FROM (
        SELECT {{template "idAndPartitionKey" .}}, ROW({{.Recency}}) AS recency
        FROM {{.Table}} AS o
        WHERE {{.IsWanted}}{{template "andInFilter" .}}
        ORDER BY {{.NewestFirst}}
        LIMIT @rows::int8) AS n
    CROSS JOIN LATERAL (
        SELECT o.{{.ID}} AS id, {{.PartitionText}} AS partition, o.{{.EventID}}::text AS event_id,
               {{template "content" .}}
        FROM {{.Table}} AS o
        WHERE o.{{.ID}} = n.id{{if .PartitionKey}} AND o.{{.PartitionKey}} = n.partition_key{{end}}
        OFFSET 0) AS c
), totals AS (
    SELECT count(*) OVER so_far AS count, sum(bytes) OVER so_far AS bytes
    FROM newest
    WINDOW so_far AS (ROWS UNBOUNDED PRECEDING)
)
SELECT e.id, e.partition, e.event_id, e.recency, {{template "contentOrBytes" .}}
FROM newest AS e
LIMIT (SELECT count FROM totals WHERE bytes > @budget::int8 LIMIT 1);
