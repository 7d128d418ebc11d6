-- Reads the next events of the given shards, one shard after the other. It locks and writes nothing.
-- Large payloads are left to read.sql, so that the size of the result is bounded. Only their size is returned.
/* relayfleet:claim */
SELECT e.id, e.partition, e.event_id, e.number, e.key_hash, e.tid, e.version, e.attempts,
       e.topic, e.key, e.headers, e.created_at, e.content_type, e.extra, CASE WHEN octet_length(e.payload) > @max_bytes::int8 THEN octet_length(e.payload) END AS bytes,
       CASE WHEN octet_length(e.payload) <= @max_bytes::int8 THEN e.payload END AS payload
FROM unnest(@shards::int8[], @firsts::int8[], @lasts::int8[]) AS s (shard, first, last)
CROSS JOIN LATERAL (
        SELECT {{template "identity" .}},
               {{template "content" .}}
        {{template "fromQueuedRows" .}}
        LIMIT @limit::int8
) AS e
LIMIT @limit::int8;
