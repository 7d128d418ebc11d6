-- Whether a valid index begins with the key column $1 itself, and how many begin with a hash.
SELECT COALESCE(pg_catalog.bool_or(a.attname OPERATOR(pg_catalog.=) $1::pg_catalog.text), false) AS plain,
       pg_catalog.count(*) FILTER (WHERE pg_catalog.pg_get_indexdef(i.indexrelid, 1, true) OPERATOR(pg_catalog.~~) '%hashtextextended(%') AS hashed
FROM pg_catalog.pg_index AS i
LEFT JOIN pg_catalog.pg_attribute AS a ON a.attrelid OPERATOR(pg_catalog.=) i.indrelid AND a.attnum OPERATOR(pg_catalog.=) i.indkey[0]
WHERE i.indrelid OPERATOR(pg_catalog.=) /*regclass*/'public.outbox'::pg_catalog.regclass AND i.indisvalid;
