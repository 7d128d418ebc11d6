-- Finds the relays' own tables beside the outbox and in their own schema. Of two with one name, the
-- one that the role may use comes first, so that a table made for another fleet does not stop this
-- one. is_readable: own_table_use.sql can run on it.
/* relayfleet:own_tables */
SELECT c.relname::text AS name, n.nspname::text AS schema,
       has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'INSERT')
           AND a.columns @> string_to_array(t.columns, ' ') AND a.may_read AS is_readable,
       'outbox_name' = ANY (a.columns) AS has_outbox_name
FROM unnest(@names::name[], @columns::text[]) AS t (name, columns)
JOIN pg_class AS c ON c.relname = t.name AND c.relkind IN ('r', 'p')
JOIN pg_namespace AS n ON n.oid = c.relnamespace AND n.nspname IN (@outbox_schema::name, @own_schema::name)
CROSS JOIN LATERAL (
    SELECT COALESCE(array_agg(attname::text), '{}') AS columns, bool_and(has_column_privilege(c.oid, attnum, 'SELECT')) AS may_read
    FROM pg_attribute
    WHERE attrelid = c.oid AND attname::text = ANY (string_to_array(t.columns, ' ') || 'outbox_name'::text)) AS a
ORDER BY c.relname, is_readable DESC, (has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'INSERT')) DESC, n.nspname = @own_schema::name;
