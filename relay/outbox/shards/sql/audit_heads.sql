-- Part of the audit of progress: the first queued row and the first due retry of each shard, from the positions of the survey.
-- A row that an open transaction locks is passed over, and so are the later rows of its key: relays publish them, and
-- remove them later. A relay stops claiming at @max_passed such rows, so the last of that many is not passed over.
-- The last line runs first, and fixes the moment from which age() counts.
/* relayfleet:audit_heads */
SELECT s.shard, d.number AS retry, d.due::text AS due,
       CASE WHEN f.is_locked THEN (
           SELECT min(o.number) FROM (
               SELECT w.*, row_number() OVER (ORDER BY w.number) AS nth, min(w.number) OVER (PARTITION BY w.key_hash) AS first_of_key
               FROM (
                   SELECT o.{{.Order}}::int8 AS number, {{.KeyHash}} AS key_hash, o.xmax, o.tableoid
                   FROM {{.Table}} AS o
                   WHERE {{template "isQueued" .}}
                     AND ({{.Shard}}, o.{{.Order}}) >= (s.shard, f.number)
                     AND ({{.Shard}}, o.{{.Order}}) <= (s.shard, 9223372036854775807)
                   ORDER BY {{.Shard}}, o.{{.Order}} LIMIT @max_passed::int8) AS w
           ) AS o
           WHERE CASE WHEN o.nth = @max_passed::int8 THEN true
                      WHEN o.number = o.first_of_key THEN NOT {{template "isLocked" .}} END
       ) ELSE f.number END AS queued
FROM (SELECT n AS shard, (@firsts::int8[])[n + 1] AS first, 9223372036854775807 AS last FROM generate_series(0::int8, {{.LastShard}}) AS n) AS s
LEFT JOIN LATERAL (
    SELECT o.number, {{template "isLocked" .}} AS is_locked FROM (
        SELECT o.{{.Order}}::int8 AS number, o.xmax, o.tableoid
        {{template "fromQueuedRows" .}} LIMIT 1) AS o
) AS f ON true
LEFT JOIN LATERAL (
        SELECT o.{{.Order}}::int8 AS number, o.{{.NextAttemptAt}} AS due
        {{template "fromDueRows" .}} LIMIT 1
) AS d ON true
WHERE age('3'::xid) IS NOT NULL;
