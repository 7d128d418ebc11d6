-- Makes the missing records of shards. Generations start at the clock, so that they do not come again after a TRUNCATE.
/* relayfleet:journal_create */
INSERT INTO {{.JournalTable}} (outbox, shard, generation, written_by)
SELECT {{.TableName}}::regclass, s.shard, (extract(epoch FROM now()) * 1000000)::int8, pg_current_xact_id()::xid
FROM unnest(@shards::int8[]) AS s (shard)
WHERE (SELECT n.generation {{template "fromNewestRecord" .}}) IS NULL;
