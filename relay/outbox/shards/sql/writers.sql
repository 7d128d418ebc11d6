-- Lists the transactions that may have drawn a number and not yet committed. Each holds a
-- RowExclusiveLock on the sequence, or on the table if no sequence is known, from before it draws
-- until it ends. Reading pg_locks needs no grant.
-- xid is 0 until the transaction writes. It is the oldest of the transaction's ids, because the
-- younger ones belong to its savepoints.
-- name is the virtual transaction id. A transaction loses it when its commit becomes visible, so a
-- transaction that is listed by name is invisible to every earlier snapshot.
/* relayfleet:writers */
SELECT l.virtualtransaction AS name, bool_or(l.pid IS NULL) AS prepared,
       COALESCE((array_agg(l.transactionid ORDER BY age(l.transactionid) DESC) FILTER (
           WHERE l.locktype = 'transactionid' AND l.mode = 'ExclusiveLock' AND l.granted))[1], '0') AS xid
FROM pg_locks AS l
GROUP BY l.virtualtransaction
HAVING bool_or(l.mode = 'RowExclusiveLock'
    AND l.database = (SELECT d.oid FROM pg_database AS d WHERE d.datname = current_database())
    {{- if .Sequence}}
    AND l.relation = {{.SequenceOID}});
    {{- else}}
    AND l.relation = ANY ({{template "tableAndPartitions" .}}));
    {{- end}}
