-- Raises the generation of shards, durably. It waits for a write of the previous owner, and makes later ones fail.
-- After a restore, all rows that the outbox has are in doubt.
-- A server that was recovered from a backup has replayed only commits from before its start, unlike a standby. Aurora cannot tell.
/* relayfleet:journal_take */
WITH server AS MATERIALIZED (
    SELECT CASE WHEN to_regproc('aurora_version') IS NOT NULL THEN '-infinity'
                WHEN pg_last_xact_replay_timestamp() < pg_postmaster_start_time() THEN pg_postmaster_start_time()
                ELSE '-infinity' END AS recovered_at
)
UPDATE {{.JournalTable}} AS j
SET generation = j.generation + 1, written_by = pg_current_xact_id()::xid, outbox_name = {{.TableName}}, key_columns = {{.KeyColumns}},
    written_at = GREATEST(j.written_at, (SELECT recovered_at FROM server)),
    entry = CASE WHEN {{template "namesTheseRows" .}} THEN j.entry END,
    published = CASE WHEN {{template "namesTheseRows" .}} THEN j.published END,
    restored_up_to = CASE WHEN {{template "namesTheseRows" .}} AND j.written_at >= (SELECT recovered_at FROM server) THEN j.restored_up_to
                          ELSE {{template "highestNumber" .}} END
WHERE {{template "isNewestRecordOfShards" .}}
RETURNING j.shard, set_config('synchronous_commit', 'on', true) AS synchronous_commit;
