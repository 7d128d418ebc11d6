-- With claims by shard: tests whether the role may use the table of crashes. A missing table gives no row.
/* relayfleet:check_crash_table */
SELECT has_table_privilege(c.oid, 'SELECT') AND has_table_privilege(c.oid, 'INSERT') AND has_table_privilege(c.oid, 'UPDATE') AS usable
FROM pg_class AS c
JOIN pg_namespace AS n ON n.oid = c.relnamespace
WHERE n.nspname = @schema AND c.relname = @table AND c.relkind IN ('r', 'p');
