-- With claims by shard: records that relays may publish the rows that the table holds, and how long
-- it keeps them afterwards. crashes is 0 if it does not, -1 for retention.policy Keep, and
-- otherwise minus sentSeconds. No relay takes a negative number for a crash. An empty state changes
-- none. jsonb_populate_record leaves out outbox_name if the crash table lacks that column.
/* relayfleet:record_adoption */
INSERT INTO {{.CrashTable}} AS c
SELECT * FROM jsonb_populate_record(NULL::{{.CrashTable}}, jsonb_build_object(
    'outbox', {{.TableName}}::regclass::oid, 'outbox_name', {{.TableName}}::text, 'shard', -1, 'retries', false, 'sending', false,
    'crashes', {{.Crashes}}, 'isolated_row', {{.State}}::text, 'recorded_at', statement_timestamp()))
ON CONFLICT (outbox, shard, retries) DO UPDATE SET crashes = excluded.crashes, recorded_at = excluded.recorded_at,
    isolated_row = CASE WHEN c.isolated_row IN ('publish', 'skip') OR excluded.isolated_row = '' THEN c.isolated_row ELSE excluded.isolated_row END;
