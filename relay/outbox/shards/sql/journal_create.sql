-- Makes the missing records of shards. Generations start at the clock, so that they do not come again after a TRUNCATE.
-- If another table had the outbox's name, this one may be its copy. Like a record from a dump, the new one then names no transaction.
/* relayfleet:journal_create */
INSERT INTO {{.JournalTable}} (outbox, shard, generation, key_columns, written_by)
SELECT {{.TableName}}::regclass, s.shard, (extract(epoch FROM now()) * 1000000)::int8, {{.KeyColumns}},
       CASE WHEN EXISTS (SELECT FROM {{.JournalTable}} AS p WHERE p.outbox_name = {{.TableName}} AND p.outbox <> {{.TableName}}::regclass)
            THEN '0'::xid ELSE pg_current_xact_id()::xid END
FROM unnest(@shards::int8[]) AS s (shard)
WHERE (SELECT n.generation {{template "fromNewestRecord" .}}) IS NULL;
