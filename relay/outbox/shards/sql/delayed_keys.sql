-- The next keys that have delayed rows, with one index lookup per key however many rows it has.
/* relayfleet:delayed_keys */
WITH RECURSIVE keys AS (
    SELECT @after::int8 AS key_hash, 0 AS nth
    UNION ALL
    SELECT n.key_hash, k.nth + 1 FROM keys AS k CROSS JOIN LATERAL (
        SELECT {{.KeyHash}} AS key_hash FROM {{.Table}} AS o
        WHERE {{template "isDelayed" .}} AND {{.KeyHash}} > k.key_hash
        ORDER BY {{.KeyHash}}, o.{{.Order}} LIMIT 1) AS n
    WHERE k.nth < @limit::int8
)
SELECT key_hash FROM keys WHERE nth > 0;
