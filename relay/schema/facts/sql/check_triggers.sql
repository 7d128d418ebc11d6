-- Lists the user-defined row triggers of the table and its partitions that a DELETE fires, or an
-- UPDATE of the given columns. In tgtype, 1 is FOR EACH ROW, 8 is DELETE and 16 is UPDATE.
/* relayfleet:check_triggers */
SELECT DISTINCT t.tgname::text AS name
FROM pg_trigger AS t
WHERE t.tgrelid = ANY (@table_oid::oid || ARRAY(SELECT relid::oid FROM pg_partition_tree(@table_oid::oid::regclass)))
  AND NOT t.tgisinternal AND t.tgenabled IN ('O', 'A')
  AND t.tgtype & 1 = 1 AND t.tgtype & @command::int4 <> 0
  AND (@command::int4 = 8 OR cardinality(t.tgattr::int2[]) = 0 OR EXISTS (
           SELECT FROM pg_attribute AS a
           WHERE a.attrelid = t.tgrelid AND a.attnum = ANY (t.tgattr::int2[]) AND a.attname::text = ANY (@columns::text[])))
ORDER BY 1
LIMIT 10;
