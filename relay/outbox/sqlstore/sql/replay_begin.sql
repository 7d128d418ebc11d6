-- Whether the replay's cut-off time is in the future, and whether the audit table exists and may be used.
/* relayfleet:replay_begin */
SELECT @before::timestamptz > statement_timestamp() AS too_early, c.oid IS NOT NULL AS exists,
       COALESCE(has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT')
           AND has_table_privilege(c.oid, 'INSERT'), false) AS usable
FROM pg_namespace AS n
LEFT JOIN pg_class AS c
    ON c.relnamespace = n.oid AND c.relname = 'relayfleet_replay'
       AND c.relkind = ANY ('{r,p}'::"char"[])
WHERE n.nspname = @schema::text;
