-- Counts the table's dropped columns, and says whether it was prepared for relays. An ORM that
-- drops the relays' columns, indexes and tables leaves their trigger and autovacuum settings.
/* relayfleet:check_lost_column */
SELECT d.dropped_columns,
       ARRAY(SELECT a.attname::text FROM pg_attribute AS a WHERE a.attrelid = c.oid AND a.attnum > d.newest) AS newer_columns,
       EXISTS (SELECT FROM pg_trigger AS t WHERE t.tgrelid = c.oid AND t.tgname = 'relayfleet_wake')
       OR COALESCE(c.reloptions, '{}') @> '{autovacuum_vacuum_threshold=20000,vacuum_truncate=false}' AS was_prepared
FROM pg_class AS c
CROSS JOIN LATERAL (SELECT count(*) AS dropped_columns, max(a.attnum) AS newest
                    FROM pg_attribute AS a WHERE a.attrelid = c.oid AND a.attisdropped) AS d
WHERE c.oid = @table_oid::oid;
