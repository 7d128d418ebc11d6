-- The first queued row of each given shard up to the position where backlog.sql starts, and how long that took.
-- The time is the server's, so that a slow network does not count.
/* relayfleet:search_below */
SELECT COALESCE(jsonb_object_agg(s.shard, h.number), '{}') AS first_numbers, clock_timestamp() - statement_timestamp() AS took
FROM (SELECT u.shard, -9223372036854775808 AS first, u.last FROM unnest(@shards::int8[], @lasts::int8[]) AS u (shard, last)) AS s
CROSS JOIN LATERAL (
        SELECT o.{{.Order}}::int8 AS number
        {{template "fromQueuedRows" .}} LIMIT 1
) AS h;
