-- Whether the replay's cut-off time is in the future, whether the audit table exists and may be
-- used, and what a discard needs.
/* relayfleet:replay_begin */
SELECT @before::timestamptz > statement_timestamp() AS too_early, c.oid IS NOT NULL AS exists,
       COALESCE(has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'INSERT')
           AND (SELECT bool_and(has_column_privilege(c.oid, a.attnum, 'SELECT')) FROM pg_attribute AS a
                WHERE a.attrelid = c.oid AND a.attname = ANY (@read_columns::name[])), false) AS usable,
       EXISTS (SELECT FROM pg_attribute AS a WHERE a.attrelid = c.oid AND a.attname = 'discarded_row') AS keeps_rows,
       has_table_privilege({{.TableName}}::regclass, 'DELETE') AS may_delete
FROM pg_namespace AS n
LEFT JOIN pg_class AS c
    ON c.relnamespace = n.oid AND c.relname = 'relayfleet_replay'
       AND c.relkind = ANY ('{r,p}'::"char"[])
WHERE n.nspname = @schema::text;
