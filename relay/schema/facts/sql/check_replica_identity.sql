-- With claims by shard: lists the table or its partitions if a publication needs a replica identity
-- that they lack.
/* relayfleet:check_replica_identity */
SELECT (pg_identify_object('pg_class'::regclass::oid, c.oid, 0)).identity AS name,
       min(p.pubname::text) AS publication,
       EXISTS (SELECT FROM pg_index AS i WHERE i.indrelid = c.oid AND i.indisprimary AND i.indimmediate) AS has_primary_key
FROM pg_class AS c
JOIN pg_class AS a ON a.oid = ANY (c.oid || ARRAY(SELECT relid::oid FROM pg_partition_ancestors(c.oid)))
JOIN pg_namespace AS n ON n.oid = a.relnamespace
JOIN pg_publication_tables AS t ON t.schemaname = n.nspname AND t.tablename = a.relname
JOIN pg_publication AS p ON p.pubname = t.pubname AND (p.pubupdate OR p.pubdelete)
WHERE c.oid = ANY (@table_oid::oid || ARRAY(SELECT relid::oid FROM pg_partition_tree(@table_oid::oid::regclass)))
  AND c.relkind = 'r' AND c.relreplident <> 'f'
  AND NOT EXISTS (
      SELECT FROM pg_index AS i
      WHERE i.indrelid = c.oid AND i.indisvalid AND i.indimmediate
        AND CASE c.relreplident WHEN 'd' THEN i.indisprimary WHEN 'i' THEN i.indisreplident END)
GROUP BY c.oid
ORDER BY 1
LIMIT 20;
