-- Lists the table or its leaf partitions, with effective autovacuum settings, row counters and
-- persistence.
/* relayfleet:check_storage */
WITH leaf AS (
    SELECT t.relid::oid FROM pg_partition_tree(@table_oid::oid::regclass) AS t WHERE t.isleaf
    UNION
    SELECT @table_oid::oid WHERE NOT EXISTS (SELECT FROM pg_partition_tree(@table_oid::oid::regclass))
)
SELECT n.nspname::text AS schema,
       c.relname::text AS name,
       COALESCE(pg_relation_size(c.oid), 0) / current_setting('block_size')::int8 AS pages,
       COALESCE(o.enabled::boolean, true) AND current_setting('autovacuum')::boolean AS vacuumed,
       COALESCE(o.scale, current_setting('autovacuum_vacuum_scale_factor'))::float8 AS scale,
       COALESCE(o.threshold, current_setting('autovacuum_vacuum_threshold'))::float8 AS threshold,
       {{template "truncatesByDefault"}} AS truncates_by_default,
       COALESCE(s.n_tup_ins, 0) AS inserted, COALESCE(s.n_tup_upd, 0) AS updated, COALESCE(s.n_tup_del, 0) AS deleted,
       c.relpersistence = 'u' AS unlogged,
       c.relpersistence = 'u' AND EXISTS (
           SELECT FROM pg_constraint AS k JOIN pg_class AS r ON r.oid = k.confrelid
           WHERE k.conrelid = c.oid AND r.oid <> c.oid AND r.relpersistence = 'u') AS references_unlogged
FROM leaf AS l
JOIN pg_class AS c ON c.oid = l.relid AND c.relkind = 'r'
JOIN pg_namespace AS n ON n.oid = c.relnamespace
LEFT JOIN pg_stat_all_tables AS s ON s.relid = l.relid
CROSS JOIN LATERAL (
    SELECT max(r.option_value) FILTER (WHERE r.option_name = 'autovacuum_enabled') AS enabled,
           max(r.option_value) FILTER (WHERE r.option_name = 'autovacuum_vacuum_scale_factor') AS scale,
           max(r.option_value) FILTER (WHERE r.option_name = 'autovacuum_vacuum_threshold') AS threshold
    FROM pg_options_to_table(c.reloptions) AS r
) AS o
ORDER BY 1, 2;
