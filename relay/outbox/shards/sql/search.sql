-- Finds the first queued row of each shard within a range of numbers. It reads the whole range, so
-- the size of the range bounds its work. It also resets the settings of search_begin.sql, which are
-- meant only for the plan of this statement.
/* relayfleet:search */
WITH before AS MATERIALIZED (
    SELECT {{template "indexWork" .}} AS work,
           set_config('enable_bitmapscan', 'off', true), set_config('enable_indexscan', NULL, true),
           set_config('random_page_cost', NULL, true), set_config('cpu_operator_cost', NULL, true), set_config('cpu_index_tuple_cost', NULL, true)
), found AS MATERIALIZED (
    SELECT before.work, (
        SELECT COALESCE(jsonb_object_agg(f.shard, f.number), '{}') FROM (
            SELECT {{.Shard}} AS shard, min(o.{{.Order}}) AS number
            FROM {{.Table}} AS o
            WHERE {{template "isQueued" .}}
              AND {{.Shard}} = ANY (@shards::int8[]) AND o.{{.Order}} BETWEEN @first::int8 AND @last::int8
              AND o.{{.Order}} <> ALL (@pending_removal::int8[])
            GROUP BY 1) AS f) AS first_numbers
    FROM before
)
SELECT found.first_numbers, {{template "indexWork" .}} - found.work AS work FROM found;
