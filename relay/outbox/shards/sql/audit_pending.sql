-- Returns those of the given published rows that are still queued although no transaction locks
-- them, so that a trigger, a rule or a policy keeps them. It follows audit_heads.sql, which does
-- not see such rows because the positions have passed them.
/* relayfleet:audit_pending */
SELECT s.shard, s.number
FROM unnest(@shards::int8[], @numbers::int8[]) AS s (shard, number)
CROSS JOIN LATERAL (
    SELECT o.xmax, o.tableoid
    FROM {{.Table}} AS o
    WHERE {{template "isQueued" .}}
      AND ({{.Shard}}, o.{{.Order}}) >= (s.shard, s.number)
      AND ({{.Shard}}, o.{{.Order}}) <= (s.shard, s.number)
    ORDER BY {{.Shard}}, o.{{.Order}} LIMIT 1) AS o
WHERE NOT {{template "isLocked" .}};
