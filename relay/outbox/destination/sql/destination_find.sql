-- Finds the tables of destinations that the role may read: beside the outbox, and in the relays' own schema.
/* relayfleet:destination_find */
SELECT n.nspname::text AS schema,
       has_table_privilege(c.oid, 'INSERT') AND has_table_privilege(c.oid, 'UPDATE') AND has_table_privilege(c.oid, 'DELETE') AS may_write
FROM pg_class AS c
JOIN pg_namespace AS n ON n.oid = c.relnamespace
WHERE c.relname = @name::name AND c.relkind = 'r' AND n.nspname IN (@outbox_schema::name, @own_schema::name)
  AND has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT')
ORDER BY n.nspname = @own_schema::name;
