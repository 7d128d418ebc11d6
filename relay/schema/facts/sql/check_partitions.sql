-- Lists the direct partitions of a table that can have an index.
/* relayfleet:check_partitions */
SELECT c.oid, n.nspname::text AS schema, c.relname::text AS name, c.relkind = 'p' AS partitioned
FROM pg_inherits AS h
JOIN pg_class AS c ON c.oid = h.inhrelid AND c.relkind IN ('r', 'p')
JOIN pg_namespace AS n ON n.oid = c.relnamespace
WHERE h.inhparent = @table_oid::oid
ORDER BY 2, 3;
