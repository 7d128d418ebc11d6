-- Lists the columns of each unique index that covers all rows, the primary key first.
/* relayfleet:suggest_unique_keys */
SELECT ARRAY(SELECT a.attname::text
             FROM unnest((x.indkey::int2[])[0:x.indnkeyatts - 1]) WITH ORDINALITY AS k (attnum, position)
             JOIN pg_attribute AS a ON a.attrelid = x.indrelid AND a.attnum = k.attnum
             ORDER BY k.position)
FROM pg_index AS x
WHERE x.indrelid = @table::text::regclass AND x.indisunique AND x.indisvalid AND x.indpred IS NULL AND x.indexprs IS NULL
ORDER BY x.indisprimary DESC, x.indexrelid;
