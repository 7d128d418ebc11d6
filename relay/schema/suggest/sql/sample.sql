-- Reads rows from the table's first and last pages: history is mostly at the start, and waiting
-- rows at the end.
/* relayfleet:suggest_sample */
WITH tail AS (
    SELECT format('(%s,0)', GREATEST(pg_relation_size($1::text::regclass) / current_setting('block_size')::int - 4, 0))::tid AS start
)
(SELECT ARRAY[{{.Values}}] FROM {{.Table}} AS o WHERE o.ctid < (SELECT start FROM tail) LIMIT 400)
UNION ALL
(SELECT ARRAY[{{.Values}}] FROM {{.Table}} AS o WHERE o.ctid >= (SELECT start FROM tail) LIMIT 1200);
