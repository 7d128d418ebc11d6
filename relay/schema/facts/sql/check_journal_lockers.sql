-- With delivery ExactlyOnce: lists the open transactions that have locked or changed a newest
-- record of the outbox. It takes no row lock itself. A record's xmax names a transaction or a group
-- of lockers (a multixact). SQL cannot tell which, so each reading that is in range is tried.
/* relayfleet:check_journal_lockers */
SELECT DISTINCT locker.xid::text AS xid
FROM generate_series(0::int8, @shards::int8 - 1) AS s (shard)
CROSS JOIN LATERAL (
    SELECT n.xmax AS locked_by, n.tableoid AS journal
    FROM {{.Journal}} AS n
    WHERE n.outbox = {{.TableName}}::regclass AND n.shard = s.shard
    ORDER BY n.generation DESC LIMIT 1) AS j
CROSS JOIN LATERAL (
    SELECT j.locked_by AS xid
    UNION ALL
    SELECT m.xid FROM pg_class AS c, pg_get_multixact_members(
        CASE WHEN mxid_age(j.locked_by) BETWEEN 1 AND mxid_age(c.relminmxid) THEN j.locked_by END) AS m
    WHERE c.oid = j.journal) AS locker
CROSS JOIN pg_snapshot_xmin(pg_current_snapshot()) AS oldest
WHERE CASE WHEN age(locker.xid) BETWEEN 1 AND age(oldest::xid)
           THEN pg_xact_status((oldest::text::int8 + age(oldest::xid) - age(locker.xid))::text::xid8) = 'in progress' END;
