-- FAILED rows that block others: first those that block the most of a sample of the blocked rows, then the oldest.
-- The escape makes every id readable.
/* relayfleet:backlog_blockers */
WITH sampled AS (
    SELECT f.id, f.number, k.blocked
    FROM (
        SELECT b.key_hash, count(*) AS blocked FROM (
            SELECT {{.KeyHash}} AS key_hash FROM {{.Table}} AS o
            WHERE {{template "isDelayed" .}}
              AND {{.Shard}} = ANY (ARRAY(SELECT generate_series(0::int8, {{.LastShard}}))) AND o.{{.NextAttemptAt}} = 'infinity'
            LIMIT {{.BacklogCap}}) AS b
        GROUP BY b.key_hash ORDER BY blocked DESC, b.key_hash LIMIT 100
    ) AS k
    CROSS JOIN LATERAL (
        SELECT encode(convert_to(o.{{.ID}}::text, getdatabaseencoding()), 'escape') AS id, o.{{.Order}} AS number
        FROM {{.Table}} AS o
        WHERE {{template "isFailed" .}} AND {{.KeyHash}} BETWEEN k.key_hash AND k.key_hash
        ORDER BY {{.KeyHash}}, o.{{.Order}} LIMIT 1) AS f
), oldest AS (
    SELECT k.id, k.number, 0 AS blocked
    FROM (
        SELECT encode(convert_to(o.{{.ID}}::text, getdatabaseencoding()), 'escape') AS id, o.{{.Order}} AS number, {{.KeyHash}} AS key_hash
        FROM {{.Table}} AS o WHERE {{template "isFailed" .}} ORDER BY o.{{.FailedAt}}, o.{{.Order}} LIMIT 100
    ) AS k
    CROSS JOIN LATERAL (
        {{template "rowsBehindK" .}} LIMIT 1) AS behind
)
SELECT b.id FROM (SELECT * FROM sampled UNION ALL SELECT * FROM oldest) AS b
GROUP BY b.id ORDER BY max(b.blocked) DESC, min(b.number)
LIMIT @limit::int8;
