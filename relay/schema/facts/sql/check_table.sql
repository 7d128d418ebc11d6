-- Reads the properties of the table. A missing table gives no row.
-- pg_identify_object gives schema-qualified names, so that a printed fix works with any search
-- path.
/* relayfleet:check_table */
SELECT c.oid,
       c.relkind::text = 'p' AS partitioned,
       c.relispartition AS is_partition,
       row_security_active(c.oid) AS row_security,
       has_table_privilege(c.oid, 'SELECT') AS may_select,
       has_table_privilege(c.oid, 'DELETE') AS may_delete,
       (pg_identify_object('pg_class'::regclass::oid, COALESCE(pg_partition_root(c.oid)::oid, c.oid), 0)).identity AS root,
       ARRAY(SELECT (pg_identify_object('pg_class'::regclass::oid, i.inhrelid, 0)).identity
             FROM pg_inherits AS i WHERE i.inhparent = c.oid AND c.relkind = 'r' ORDER BY 1 LIMIT 10) AS children
FROM pg_class AS c
JOIN pg_namespace AS n ON n.oid = c.relnamespace
WHERE n.nspname = @schema::text AND c.relname = @table::text AND c.relkind IN ('r', 'p');
