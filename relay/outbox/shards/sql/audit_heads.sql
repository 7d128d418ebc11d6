-- Finds the first queued row and the first due retry of each shard for the audit of progress,
-- starting at the positions of the survey.
-- It skips a row that an open transaction has locked, and the later rows of its key, whether queued
-- or due, because relays publish those and remove them later. A relay stops claiming when it has
-- too many such rows, so the statement reads at most @max_passed rows of each kind in a shard, and
-- never skips the last of that many.
-- The WHERE in the last line is evaluated first. Its call of age() fixes the transaction id from
-- which all later calls count, on which "isLocked" relies.
/* relayfleet:audit_heads */
SELECT s.shard, head.number, head.due IS NOT NULL AS is_retry, COALESCE(head.due::text, '') AS version
FROM (SELECT n AS shard, (@firsts::int8[])[n + 1] AS first, 9223372036854775807 AS last FROM generate_series(0::int8, {{.LastShard}}) AS n) AS s
LEFT JOIN LATERAL (
    SELECT o.number, {{template "isLocked" .}} AS is_locked FROM (
        SELECT o.{{.Order}}::int8 AS number, o.xmax, o.tableoid
        {{template "fromQueuedRows" .}} LIMIT 1) AS o
) AS f ON true
LEFT JOIN LATERAL (
    SELECT o.number, o.due, {{template "isLocked" .}} AS is_locked FROM (
        SELECT o.{{.Order}}::int8 AS number, o.{{.NextAttemptAt}} AS due, o.xmax, o.tableoid
        {{template "fromUnpublishedDueRows" .}} LIMIT 1) AS o
) AS d ON true
CROSS JOIN LATERAL (
    SELECT * FROM (VALUES (f.number, NULL), (d.number, d.due)) AS o (number, due)
    WHERE o.number IS NOT NULL AND (f.is_locked OR d.is_locked) IS NOT TRUE
    UNION ALL
    (SELECT DISTINCT ON (o.due IS NULL) o.number, o.due FROM (
        SELECT w.*, row_number() OVER (PARTITION BY w.due IS NULL ORDER BY w.due, w.number) AS nth,
               min(w.number) OVER (PARTITION BY w.key_hash) AS first_of_key
        FROM (
            (SELECT o.{{.Order}}::int8 AS number, o.{{.NextAttemptAt}} AS due, {{.KeyHash}} AS key_hash, o.xmax, o.tableoid
             FROM {{.Table}} AS o
             WHERE f.number IS NOT NULL AND {{template "isQueued" .}}
               AND ({{.Shard}}, o.{{.Order}}) >= (s.shard, f.number)
               AND ({{.Shard}}, o.{{.Order}}) <= (s.shard, s.last)
               AND o.{{.Order}} <> ALL (@pending_removal::int8[])
             ORDER BY {{.Shard}}, o.{{.Order}} LIMIT @max_passed::int8)
            UNION ALL
            (SELECT o.{{.Order}}::int8, o.{{.NextAttemptAt}}, {{.KeyHash}}, o.xmax, o.tableoid
             {{template "fromUnpublishedDueRows" .}} LIMIT @max_passed::int8)
        ) AS w WHERE f.is_locked OR d.is_locked
    ) AS o
    WHERE CASE WHEN o.nth = @max_passed::int8 THEN true
               WHEN o.number = o.first_of_key THEN NOT {{template "isLocked" .}} END
    ORDER BY o.due IS NULL, o.nth)
) AS head
WHERE age('3'::xid) IS NOT NULL;
