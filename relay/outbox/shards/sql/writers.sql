-- The transactions that may have drawn a number and not yet committed: each holds this lock from before it draws until it
-- ends. xid is 0 until the transaction writes; the younger ids are those of its savepoints. pg_locks needs no grant.
-- A transaction loses its name when its commit becomes visible, so one that is listed is invisible to every earlier snapshot.
/* relayfleet:writers */
SELECT l.virtualtransaction AS name, bool_or(l.pid IS NULL) AS prepared,
       COALESCE((array_agg(l.transactionid ORDER BY age(l.transactionid) DESC) FILTER (
           WHERE l.locktype = 'transactionid' AND l.mode = 'ExclusiveLock' AND l.granted))[1], '0') AS xid
FROM pg_locks AS l
GROUP BY l.virtualtransaction
HAVING bool_or(l.mode = 'RowExclusiveLock'
    AND l.database = (SELECT d.oid FROM pg_database AS d WHERE d.datname = current_database())
    AND l.relation = {{if .Sequence}}{{.SequenceOID}}{{else}}ANY ({{template "tableAndPartitions" .}}){{end}});
