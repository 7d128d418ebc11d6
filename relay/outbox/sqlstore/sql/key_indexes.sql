-- Whether a valid index begins with the key column itself, and how many begin with a hash.
/* relayfleet:key_indexes */
SELECT COALESCE(bool_or(a.attname = @column::text), false) AS plain,
       count(*) FILTER (WHERE pg_get_indexdef(i.indexrelid, 1, true) LIKE '%hashtextextended(%') AS hashed
FROM pg_index AS i
LEFT JOIN pg_attribute AS a ON a.attrelid = i.indrelid AND a.attnum = i.indkey[0]
WHERE i.indrelid = {{.TableName}}::regclass AND i.indisvalid;
