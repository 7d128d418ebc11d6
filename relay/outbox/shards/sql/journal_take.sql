-- Raises the generation of shards, durably, which makes later writes of the previous owner fail. It leaves out a shard whose record
-- is locked, as by such a write. After a restore, all rows that the outbox has are in doubt.
-- A server that was recovered from a backup has replayed only commits from before its start. So has a standby of a quiet database,
-- but that has streamed from its primary. Aurora cannot tell.
/* relayfleet:journal_take */
WITH server AS MATERIALIZED (
    SELECT CASE WHEN to_regproc('aurora_version') IS NOT NULL THEN '-infinity'
                WHEN pg_last_xact_replay_timestamp() < pg_postmaster_start_time() AND pg_last_wal_receive_lsn() IS NULL
                THEN pg_postmaster_start_time()
                ELSE '-infinity' END AS recovered_at
), taken AS MATERIALIZED (
    SELECT j.ctid AS address, {{template "namesTheseRows" .}} AS names_these_rows
    FROM {{.JournalTable}} AS j
    WHERE j.ctid = ANY (ARRAY(SELECT (
        SELECT n.ctid {{template "fromNewestRecord" .}}) FROM unnest(@shards::int8[]) AS s (shard)))
    FOR UPDATE OF j SKIP LOCKED
)
UPDATE {{.JournalTable}} AS j
SET generation = j.generation + 1, written_by = pg_current_xact_id()::xid, outbox_name = {{.TableName}}, key_columns = {{.KeyColumns}},
    written_at = GREATEST(j.written_at, (SELECT recovered_at FROM server)),
    entry = CASE WHEN t.names_these_rows THEN j.entry END,
    published = CASE WHEN t.names_these_rows THEN j.published END,
    restored_up_to = CASE WHEN t.names_these_rows AND j.written_at >= (SELECT recovered_at FROM server) THEN j.restored_up_to
                          ELSE {{template "highestNumber" .}} END
FROM taken AS t
WHERE j.ctid = t.address
RETURNING j.shard, set_config('synchronous_commit', 'on', true) AS synchronous_commit;
