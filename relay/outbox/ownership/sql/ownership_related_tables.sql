-- The table of schema $1 and name $2, and every one that it shares rows with: what it is a partition of, and its own
-- partitions. The last column says which of them is the root of all. No row: there is no such table.
SELECT n.nspname::pg_catalog.text, c.relname::pg_catalog.text, c.oid OPERATOR(pg_catalog.=) t.root
FROM (
    SELECT r.oid, COALESCE(pg_catalog.pg_partition_root(r.oid)::pg_catalog.oid, r.oid) AS root
    FROM pg_catalog.pg_class AS r
    JOIN pg_catalog.pg_namespace AS s ON s.oid OPERATOR(pg_catalog.=) r.relnamespace
    WHERE s.nspname OPERATOR(pg_catalog.=) $1::pg_catalog.text AND r.relname OPERATOR(pg_catalog.=) $2::pg_catalog.text
) AS t
CROSS JOIN LATERAL (
    SELECT t.oid
    UNION SELECT a.relid FROM pg_catalog.pg_partition_ancestors(t.oid) AS a
    UNION SELECT p.relid FROM pg_catalog.pg_partition_tree(t.oid) AS p
) AS related
JOIN pg_catalog.pg_class AS c ON c.oid OPERATOR(pg_catalog.=) related.oid
JOIN pg_catalog.pg_namespace AS n ON n.oid OPERATOR(pg_catalog.=) c.relnamespace;
