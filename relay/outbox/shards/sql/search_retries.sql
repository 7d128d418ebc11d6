-- Reads the delayed rows of one shard from the beginning, and says whether the positions hide one:
-- from the scans for due retries, or from the lookups by key. Only the latter find a blocked row.
-- A bitmap scan would fetch fewer pages under an old snapshot. But without one, only a plain index
-- scan marks the dead entries, so that later scans skip them.
-- It also returns what it has read: the pages and entries of indexes, and the pages of the table.
/* relayfleet:search_retries */
WITH before AS MATERIALIZED (
    SELECT {{template "indexWork" .}} AS work,
           {{template "tablePages" .}} AS pages
), found AS MATERIALIZED (
    SELECT before.*, (
        SELECT ARRAY[bool_or(k.due < @due_from::timestamptz),
                     bool_or(k.number < LEAST(@unlisted_from::int8, (@listed_firsts::int8[])[array_position(@listed_keys::int8[], k.key_hash)]))]
        FROM (
            SELECT d.key_hash, min(d.number) AS number, min(d.due) AS due FROM (
                SELECT {{.KeyHash}} AS key_hash, o.{{.Order}}::int8 AS number, o.{{.NextAttemptAt}} AS due
                FROM {{.Table}} AS o
                WHERE {{template "isDelayed" .}}
                  AND {{.Shard}} = ANY (ARRAY[@shard::int8])
                  AND o.{{.Order}} <> ALL (@pending_removal::int8[])
                ORDER BY {{.Shard}}, o.{{.NextAttemptAt}}) AS d
            GROUP BY d.key_hash) AS k) AS is_hidden
    FROM before
)
SELECT found.is_hidden[1] IS TRUE AS is_below_due_from, found.is_hidden[2] IS TRUE AS is_below_key_position,
       {{template "indexWork" .}} - found.work AS index_work,
       {{template "tablePages" .}} - found.pages AS table_pages
FROM found;
