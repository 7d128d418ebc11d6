-- Lists the columns, with their types as written in a cast.
/* relayfleet:check_columns */
SELECT a.attname::text AS name,
       format_type(a.atttypid, a.atttypmod) AS type,
       a.attgenerated <> '' AS generated,
       a.attidentity = 'a' AS identity
FROM pg_attribute AS a
WHERE a.attrelid = @table_oid::oid AND a.attnum > 0 AND NOT a.attisdropped
ORDER BY a.attnum;
