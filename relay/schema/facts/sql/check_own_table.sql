-- Tests whether the role may use one of the relays' own tables. A missing table gives no row.
-- Where relays read only some columns, SELECT on those is enough.
/* relayfleet:check_own_table */
SELECT c.oid, row_security_active(c.oid) AS row_security, c.relpersistence = 'u' AS unlogged,
       has_schema_privilege(n.oid, 'USAGE') AS may_use_schema,
       (SELECT bool_and(has_table_privilege(c.oid, p.name) OR (p.name = 'SELECT' AND r.may_read IS TRUE))
        FROM unnest(@privileges::text[]) AS p (name)) AS granted,
       EXISTS (SELECT FROM pg_constraint AS k WHERE k.conrelid = c.oid AND k.conname = 'relayfleet_adoption') AS records_adoption,
       EXISTS (SELECT FROM pg_attribute AS a WHERE a.attrelid = c.oid AND a.attname = 'discarded_row') AS keeps_rows,
       {{template "truncatesByDefault"}} AS truncates_by_default,
       pg_has_role(c.relowner, 'USAGE') AS may_alter
FROM pg_class AS c
JOIN pg_namespace AS n ON n.oid = c.relnamespace
CROSS JOIN LATERAL (
    SELECT bool_and(has_column_privilege(c.oid, a.attnum, 'SELECT')) AS may_read
    FROM pg_attribute AS a WHERE a.attrelid = c.oid AND a.attname = ANY (@read_columns::name[])) AS r
WHERE n.nspname = @schema AND c.relname = @table AND c.relkind IN ('r', 'p');
