-- After PostgreSQL has refused a write: lists the publications of updates or deletes that have the
-- table, a parent or a partition.
/* relayfleet:check_publications */
SELECT DISTINCT p.pubname::text AS name
FROM pg_class AS c
JOIN pg_namespace AS n ON n.oid = c.relnamespace
JOIN pg_publication_tables AS t ON t.schemaname = n.nspname AND t.tablename = c.relname
JOIN pg_publication AS p ON p.pubname = t.pubname AND (p.pubupdate OR p.pubdelete)
WHERE c.oid = ANY (@table_oid::oid || ARRAY(SELECT relid::oid FROM pg_partition_tree(@table_oid::oid::regclass)
                                            UNION SELECT relid::oid FROM pg_partition_ancestors(@table_oid::oid::regclass)))
ORDER BY 1
LIMIT 10;
