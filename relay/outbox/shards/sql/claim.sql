-- Reads the next events of the given shards, one shard after the other. It locks and writes
-- nothing.
-- For content above @max_bytes it returns only the size, which bounds the size of the result.
-- read.sql fetches that content later. Each column is compared with the limit by itself, because a
-- subquery for their sum would slow every row down.
/* relayfleet:claim */
SELECT c.id, c.partition, c.event_id, c.number, c.key_hash, c.tid, c.version, c.attempts, c.topic, c.created_at, c.content_type, c.extra,
       CASE WHEN octet_length(c.key) <= @max_bytes::int8 THEN c.key END AS key,
       CASE WHEN octet_length(c.payload) <= @max_bytes::int8 THEN c.payload END AS payload,
       CASE WHEN octet_length(c.headers) <= @max_bytes::int8 THEN c.headers END AS headers,
       CASE WHEN GREATEST(octet_length(c.key), octet_length(c.payload), octet_length(c.headers)
                          {{- if .JSONPayload}},
                          c.stored_payload
                          {{- end}}
                          {{- if .JSONHeaders}},
                          c.stored_headers
                          {{- end}}) > @max_bytes::int8
            THEN {{template "contentBytes" .}} END AS bytes
FROM unnest(@shards::int8[], @firsts::int8[], @lasts::int8[]) AS s (shard, first, last)
CROSS JOIN LATERAL (
        SELECT {{template "identity" .}},
               {{template "content" .}}
        {{template "fromQueuedRows" .}}
        LIMIT @limit::int8
) AS c
LIMIT @limit::int8;
