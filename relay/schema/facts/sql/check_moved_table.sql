-- With claims by shard, if the table is missing: finds the table that relays last served under its
-- name. A dropped table gives no row. to_jsonb reads outbox_name only if the crash table has it.
/* relayfleet:check_moved_table */
SELECT t.oid, n.nspname::text AS schema, t.relname::text AS name
FROM pg_class AS t
JOIN pg_namespace AS n ON n.oid = t.relnamespace
WHERE t.relkind IN ('r', 'p')
  AND t.oid = (SELECT c.outbox::oid FROM {{.CrashTable}} AS c
               WHERE c.shard = -1 AND to_jsonb(c) ->> 'outbox_name' = {{.TableName}}
               ORDER BY c.recorded_at DESC LIMIT 1);
