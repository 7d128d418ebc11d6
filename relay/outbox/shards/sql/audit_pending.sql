-- Finds, for each shard, the first of the given published rows that still waits although no
-- transaction locks it. A trigger, a rule or a policy keeps such a row. The statement follows
-- audit_heads.sql, which passes the rows that this relay has published.
/* relayfleet:audit_pending */
SELECT s.shard, min(s.number) AS number
FROM unnest(@shards::int8[], @keys::int8[], @numbers::int8[]) AS s (shard, key_hash, number)
CROSS JOIN LATERAL (
    (SELECT o.xmax, o.tableoid FROM {{.Table}} AS o
     WHERE {{template "isQueued" .}}
       AND ({{.Shard}}, o.{{.Order}}) >= (s.shard, s.number)
       AND ({{.Shard}}, o.{{.Order}}) <= (s.shard, s.number)
     ORDER BY {{.Shard}}, o.{{.Order}} LIMIT 1)
    UNION ALL
    (SELECT o.xmax, o.tableoid FROM {{.Table}} AS o
     WHERE {{template "isDelayed" .}}
       AND {{.KeyHash}} BETWEEN s.key_hash AND s.key_hash AND o.{{.Order}} BETWEEN s.number AND s.number
     ORDER BY {{.KeyHash}}, o.{{.Order}} LIMIT 1)
    LIMIT 1) AS o
WHERE NOT {{template "isLocked" .}}
GROUP BY s.shard;
