-- Lists the columns, with their types as written in a cast. A default of NULL counts as none.
/* relayfleet:check_columns */
SELECT a.attname::text AS name,
       format_type(a.atttypid, a.atttypmod) AS type,
       a.attgenerated <> '' AS generated,
       a.attidentity = 'a' AS identity,
       a.attidentity <> '' OR COALESCE(pg_get_expr(d.adbin, d.adrelid), '') LIKE 'nextval(%' AS has_sequence,
       regexp_replace(COALESCE(pg_get_expr(d.adbin, d.adrelid), pg_get_expr(t.typdefaultbin, 0), ''), '^[(]*NULL::.*', '') AS default_value
FROM pg_attribute AS a
JOIN pg_type AS t ON t.oid = a.atttypid
LEFT JOIN pg_attrdef AS d ON d.adrelid = a.attrelid AND d.adnum = a.attnum
WHERE a.attrelid = @table_oid::oid AND a.attnum > 0 AND NOT a.attisdropped
ORDER BY a.attnum;
