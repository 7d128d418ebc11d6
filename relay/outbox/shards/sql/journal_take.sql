-- Raises the generation of shards, durably. It waits for a write of the previous owner, and makes later ones fail.
-- A record that another transaction has written comes from a dump: all rows that the outbox has then are in doubt.
/* relayfleet:journal_take */
UPDATE {{.JournalTable}} AS j
SET generation = j.generation + 1, written_by = pg_current_xact_id()::xid,
    entry = CASE WHEN j.written_by = j.xmin THEN j.entry END,
    published = CASE WHEN j.written_by = j.xmin THEN j.published END,
    restored_up_to = CASE WHEN j.written_by = j.xmin THEN j.restored_up_to
                          ELSE (SELECT max(o.{{.Order}})::int8 FROM {{.Table}} AS o) END
WHERE {{template "isNewestRecordOfShards" .}}
RETURNING j.shard, set_config('synchronous_commit', 'on', true) AS synchronous_commit;
