-- The columns by which the table $1 is partitioned, at any level; an empty name stands for an expression.
SELECT DISTINCT COALESCE(a.attname::text, '')
FROM pg_partition_tree($1::int8::oid::regclass) AS t
JOIN pg_partitioned_table AS p ON p.partrelid = t.relid
CROSS JOIN unnest(p.partattrs::int2[]) AS k (attnum)
LEFT JOIN pg_attribute AS a ON a.attrelid = p.partrelid AND a.attnum = k.attnum;
