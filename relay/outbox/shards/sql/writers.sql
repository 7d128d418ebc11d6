-- The transactions that may have drawn a number and not yet committed: each holds this lock from before it draws until it
-- ends. xid is 0 until the transaction shows in snapshots. pg_locks needs no grant.
/* relayfleet:writers */
SELECT l.virtualtransaction AS name, bool_or(l.pid IS NULL) AS prepared,
       COALESCE((array_agg(l.transactionid) FILTER (
           WHERE l.mode = 'ExclusiveLock' AND l.granted
             AND l.transactionid = ANY (ARRAY(SELECT x::xid FROM pg_snapshot_xip(pg_current_snapshot()) AS x))))[1], '0') AS xid
FROM pg_locks AS l
GROUP BY l.virtualtransaction
HAVING bool_or(l.mode = 'RowExclusiveLock'
    AND l.database = (SELECT d.oid FROM pg_database AS d WHERE d.datname = current_database())
    AND l.relation = {{if .Sequence}}{{.SequenceOID}}{{else}}ANY ({{template "tableAndPartitions" .}}){{end}});
