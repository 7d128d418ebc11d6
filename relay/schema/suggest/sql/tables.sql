-- Lists the tables that a user can mean. Partitions count, because a fleet may serve one.
/* relayfleet:suggest_tables */
SELECT n.nspname::text AS schema, c.relname::text AS name, pg_table_is_visible(c.oid) AS visible
FROM pg_class AS c
JOIN pg_namespace AS n ON n.oid = c.relnamespace
WHERE c.relkind IN ('r', 'p') AND c.relpersistence <> 't' AND n.nspname NOT IN ('pg_catalog', 'information_schema')
ORDER BY c.relispartition, n.nspname, c.relname
LIMIT 100000;
