-- With claims by shard: lists the rules on UPDATE.
/* relayfleet:check_update_rules */
SELECT r.rulename::text AS name
FROM pg_rewrite AS r
WHERE r.ev_class = @table_oid::oid AND r.ev_type = '2' AND r.ev_enabled IN ('O', 'A')
ORDER BY 1
LIMIT 10;
