-- Lists the partition key columns of all levels. An empty name stands for an expression.
/* relayfleet:check_partition_keys */
SELECT DISTINCT COALESCE(a.attname::text, '') AS name
FROM pg_partition_tree(@table_oid::oid::regclass) AS t
JOIN pg_partitioned_table AS p ON p.partrelid = t.relid
CROSS JOIN unnest(p.partattrs::int2[]) AS k (attnum)
LEFT JOIN pg_attribute AS a ON a.attrelid = p.partrelid AND a.attnum = k.attnum;
