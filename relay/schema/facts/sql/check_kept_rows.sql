-- With retention: lists the triggers and rules that can prevent a DELETE. In tgtype, 2 is BEFORE
-- and 8 is DELETE.
/* relayfleet:check_kept_rows */
SELECT 'trigger ' || t.tgname::text AS name
FROM pg_trigger AS t
WHERE t.tgrelid = ANY (@table_oid::oid || ARRAY(SELECT relid::oid FROM pg_partition_tree(@table_oid::oid::regclass)))
  AND NOT t.tgisinternal AND t.tgenabled IN ('O', 'A') AND t.tgtype & 10 = 10
UNION
SELECT 'rule ' || r.rulename::text
FROM pg_rewrite AS r
WHERE r.ev_class = @table_oid::oid AND r.ev_type = '4' AND r.ev_enabled IN ('O', 'A')
ORDER BY 1
LIMIT 10;
