-- Lists the indexes, with each key as an expression and its options (1: descending, 2: nulls
-- first), and their statistics.
/* relayfleet:check_indexes */
SELECT i.relname::text AS name,
       x.indisvalid AND x.indisready AND x.indislive AS valid,
       x.indisunique AS is_unique,
       i.relispartition AS is_attached,
       m.amname::text AS method,
       ARRAY(SELECT pg_get_indexdef(x.indexrelid, k, true) FROM generate_series(1, x.indnkeyatts) AS k ORDER BY k) AS keys,
       ARRAY(SELECT x.indoption[k - 1]::int4 FROM generate_series(1, x.indnkeyatts) AS k ORDER BY k) AS options,
       COALESCE(pg_get_expr(x.indpred, x.indrelid), 'true') AS predicate,
       ARRAY(SELECT a.attname::text FROM pg_attribute AS a
             WHERE a.attrelid = x.indrelid AND a.attnum = ANY ((x.indkey::int2[])[0:x.indnkeyatts - 1])) AS columns,
       s.scans, s.fetched,
       concat_ws(' ', s.oids, pg_stat_get_db_stat_reset_time((SELECT d.oid FROM pg_database AS d WHERE d.datname = current_database()))) AS statistics_id
FROM pg_index AS x
CROSS JOIN LATERAL (
    SELECT sum(pg_stat_get_numscans(p.oid))::int8 AS scans, sum(pg_stat_get_tuples_fetched(p.oid))::int8 AS fetched,
           array_agg(p.oid ORDER BY p.oid) AS oids
    FROM (
        -- pg_partition_tree would lock every index of every partition.
        WITH RECURSIVE tree AS (
            SELECT x.indexrelid AS oid UNION ALL SELECT h.inhrelid FROM tree JOIN pg_inherits AS h ON h.inhparent = tree.oid)
        SELECT oid FROM tree) AS p) AS s
JOIN pg_class AS i ON i.oid = x.indexrelid
JOIN pg_am AS m ON m.oid = i.relam
WHERE x.indrelid = @table_oid::oid
ORDER BY i.relname;
