-- With claims by shard: records that relays may publish the rows that the table holds.
-- jsonb_populate_record leaves out outbox_name if the crash table lacks that column.
/* relayfleet:record_adoption */
INSERT INTO {{.CrashTable}} AS c
SELECT * FROM jsonb_populate_record(NULL::{{.CrashTable}}, jsonb_build_object(
    'outbox', {{.TableName}}::regclass::oid, 'outbox_name', {{.TableName}}::text, 'shard', -1, 'retries', false, 'crashes', 0, 'sending', false,
    'isolated_row', {{.State}}::text, 'recorded_at', statement_timestamp()))
ON CONFLICT (outbox, shard, retries) DO UPDATE SET isolated_row = excluded.isolated_row, recorded_at = excluded.recorded_at
WHERE c.isolated_row NOT IN ('publish', 'skip');
