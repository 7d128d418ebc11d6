-- With delivery ExactlyOnce: describes the sessions of the given transactions, and those whose lock
-- on the journal, or request for one, keeps relays from writing. pg_locks does not show who has
-- made a savepoint that was released. For the id of such a savepoint, each transaction that has
-- locked rows of the journal is listed.
/* relayfleet:check_journal_locks */
WITH holder AS MATERIALIZED (
    SELECT l.virtualtransaction, l.pid,
           bool_or(l.relation IS NOT NULL AND l.mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')) AS locks_table,
           bool_or(l.mode IN ('RowShareLock', 'RowExclusiveLock')) AS locks_rows,
           array_agg(l.transactionid::text) FILTER (WHERE l.transactionid IS NOT NULL) AS xids
    FROM pg_locks AS l
    WHERE l.locktype = 'transactionid' AND l.mode = 'ExclusiveLock'
       OR l.locktype = 'relation' AND l.relation = @journal_oid::oid
          AND l.database = (SELECT d.oid FROM pg_database AS d WHERE d.datname = current_database())
    GROUP BY l.virtualtransaction, l.pid
)
SELECT h.virtualtransaction AS transaction, h.locks_table, COALESCE(h.pid, 0) AS pid,
       COALESCE(a.usename, p.owner, '')::text AS role, COALESCE(a.application_name, '') AS application,
       COALESCE(a.wait_event_type = 'IPC' AND a.wait_event = 'SyncRep', false) AS waits_for_standby,
       COALESCE(p.transaction::text::int8, 0) AS prepared_id, COALESCE(p.gid, '') AS prepared_name
FROM holder AS h
LEFT JOIN pg_stat_activity AS a ON a.pid = h.pid
LEFT JOIN pg_prepared_xacts AS p ON h.pid IS NULL AND p.transaction::text = ANY (h.xids)
WHERE h.locks_table
   OR h.locks_rows AND h.xids && @xids::text[]
   OR h.locks_rows AND h.xids IS NOT NULL AND NOT @xids::text[] <@ ARRAY(SELECT unnest(known.xids) FROM holder AS known)
ORDER BY h.locks_table DESC, h.pid, h.virtualtransaction;
