-- Lists the subscriptions of logical replication that write to the table, to a parent or to a
-- partition. It does not read pg_subscription, which a role may lack the privilege for.
/* relayfleet:check_subscriptions */
WITH RECURSIVE below (oid) AS (
    SELECT @table_oid::oid
    UNION SELECT i.inhrelid FROM pg_inherits AS i JOIN below AS b ON i.inhparent = b.oid
)
SELECT DISTINCT (pg_identify_object('pg_subscription'::regclass, s.srsubid, 0)).identity AS name
FROM pg_subscription_rel AS s
WHERE s.srrelid = ANY (ARRAY(SELECT oid FROM below UNION SELECT relid::oid FROM pg_partition_ancestors(@table_oid::oid::regclass)))
ORDER BY 1
LIMIT 10;
