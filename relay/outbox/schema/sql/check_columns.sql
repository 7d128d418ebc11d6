-- The columns of the table $1, with their types as a cast names them.
SELECT a.attname::text AS name,
       format_type(a.atttypid, a.atttypmod) AS type,
       a.attgenerated <> '' AS generated,
       a.attidentity = 'a' AS identity
FROM pg_attribute AS a
WHERE a.attrelid = $1::int8::oid AND a.attnum > 0 AND NOT a.attisdropped
ORDER BY a.attnum;
