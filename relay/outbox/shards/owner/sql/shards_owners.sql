-- Lists the relays that want shards, the shards that are taken, and all relays with a session,
-- spares included. It reads all locks of the server, so relays send it rarely, mostly when a
-- heartbeat has shown a change.
/* relayfleet:shards_owners */
SELECT statement_timestamp() AS now,
       COALESCE(array_agg(l.objid::int8) FILTER (WHERE l.classid = @member_key::int4::oid), '{}') AS members,
       COALESCE(array_agg(l.objid::int8) FILTER (WHERE l.classid = @shard_key::int4::oid), '{}') AS taken,
       COALESCE(array_agg(l.objid::int8) FILTER (WHERE l.classid = @session_key::int4::oid), '{}') AS sessions
FROM pg_locks AS l
WHERE l.locktype = 'advisory' AND l.objsubid = 2 AND l.granted
  AND l.database = (SELECT d.oid FROM pg_database AS d WHERE d.datname = current_database());
