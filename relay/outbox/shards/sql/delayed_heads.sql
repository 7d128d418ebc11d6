-- Lists the first delayed or FAILED row of each key, with one index lookup per key however many
-- rows it has. It reads the keys that were listed before. With @is_complete it also finds all other
-- keys that have such a row from the number @unlisted_from on. The dead rows below that number are
-- ruled out in the index, without a visit to the table.
-- Without ordering by key, any row of a key may be due first, so it reads more than the first one.
-- A FAILED row that does not halt its key may be returned as skipped, so that the key's position
-- can pass it. @room limits the newly skipped rows, and is divided evenly among the keys.
/* relayfleet:delayed_heads */
WITH RECURSIVE delayed AS (
    SELECT -9223372036854775807 - 1 AS key_hash, 0 AS nth WHERE @is_complete::bool
    UNION ALL
    SELECT n.key_hash, k.nth + 1 FROM delayed AS k CROSS JOIN LATERAL (
        SELECT {{.KeyHash}} AS key_hash FROM {{.Table}} AS o
        WHERE {{template "isDelayed" .}} AND {{.KeyHash}} > k.key_hash AND o.{{.Order}} >= @unlisted_from::int8
        ORDER BY {{.KeyHash}}, o.{{.Order}} LIMIT 1) AS n
    WHERE k.nth < @limit::int8
), failed AS (
    SELECT -9223372036854775807 - 1 AS key_hash, 0 AS nth WHERE @is_complete::bool
    UNION ALL
    SELECT n.key_hash, k.nth + 1 FROM failed AS k CROSS JOIN LATERAL (
        SELECT {{.KeyHash}} AS key_hash FROM {{.Table}} AS o
        WHERE {{template "isFailed" .}} AND {{.KeyHash}} > k.key_hash AND o.{{.Order}} >= @unlisted_from::int8
        ORDER BY {{.KeyHash}}, o.{{.Order}} LIMIT 1) AS n
    WHERE k.nth < @limit::int8
), keys AS MATERIALIZED (
    SELECT k.key_hash, min(k.first) FILTER (WHERE NOT k.is_failed) AS first, array_agg(k.first) FILTER (WHERE k.is_failed) AS skipped FROM (
        {{template "skippedRows" .}}
        UNION ALL
        SELECT k.*, false FROM {{template "listedKeys" .}}
        UNION ALL
        SELECT key_hash, @unlisted_from::int8, false FROM delayed WHERE nth > 0
        UNION ALL
        SELECT key_hash, @unlisted_from::int8, false FROM failed WHERE nth > 0) AS k
    GROUP BY k.key_hash
), room AS MATERIALIZED (
    SELECT ceil(@room::int8::numeric / GREATEST(count(*), 1))::int4 AS per_key FROM keys
)
SELECT k.key_hash, LEAST(d.number, f.number, 9223372036854775807) AS number, k.skipped || f.skipped AS skipped,
       CASE WHEN d.due <= 'epoch' THEN '0001-01-01 00:00+00' WHEN d.due < 'infinity' THEN d.due::timestamptz END AS due,
       {{- if .Halt}}
       COALESCE(d.due = 'infinity' AND (f.number < d.number) IS NOT TRUE, false) AS is_blocked
       {{- else}}
       COALESCE(d.due = 'infinity' AND true, false) AS is_blocked
       {{- end}}
FROM room CROSS JOIN keys AS k
LEFT JOIN LATERAL (
    SELECT min(r.number) AS number, min(r.due) AS due FROM (
        SELECT o.{{.Order}}::int8 AS number, o.{{.NextAttemptAt}} AS due
        {{template "fromDelayedRows" .}}
        {{- if .ByKey}}
        LIMIT 1
        {{- else}}
        LIMIT 1000
        {{- end}}
    ) AS r) AS d ON true
CROSS JOIN LATERAL (
    SELECT r.numbers[:room.per_key] AS skipped, r.numbers[room.per_key + 1] AS number FROM (SELECT ARRAY(
        SELECT o.{{.Order}}::int8
        {{template "fromFailedRows" .}} LIMIT room.per_key + 1) AS numbers OFFSET 0) AS r) AS f
WHERE d.number IS NOT NULL OR f.number IS NOT NULL OR cardinality(k.skipped || f.skipped) > 0
LIMIT @limit::int8;
