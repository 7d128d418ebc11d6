-- For each of the keys that has one, the number of the first row that blocks the later ones.
/* relayfleet:blocked_keys */
SELECT b.key_hash, b.number FROM (
    SELECT k.key_hash, LEAST((
        SELECT o.{{.Order}}
        {{template "fromDelayedRows" .}} LIMIT 1), {{template "haltedAt" .}})::int8 AS number
    FROM unnest(@keys::int8[]) AS k (key_hash)
    OFFSET 0
) AS b
WHERE b.number IS NOT NULL;
