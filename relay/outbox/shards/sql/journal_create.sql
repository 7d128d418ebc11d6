-- Makes the missing records of shards, and all that the relay knows, or journal_rewound.sql would find them missing again.
-- Generations start at the clock, so that they do not come again after a TRUNCATE.
-- Rows may have been published if the relay knows an earlier record, or if another table had the outbox's name. Like a record from a dump,
-- the new one then names no transaction.
/* relayfleet:journal_create */
INSERT INTO {{.JournalTable}} (outbox, shard, generation, key_columns, written_by)
SELECT {{.TableName}}::regclass, s.shard, {{template "clockAsGeneration" .}}, {{.KeyColumns}},
       CASE WHEN {{template "knownGeneration" .}} > 0
                 OR EXISTS (SELECT FROM {{.JournalTable}} AS p WHERE p.outbox_name = {{.TableName}} AND p.outbox <> {{.TableName}}::regclass)
            THEN '0'::xid ELSE pg_current_xact_id()::xid END
FROM (SELECT unnest(@shards::int8[])
      UNION SELECT s.shard FROM generate_series(0::int8, {{.LastShard}}) AS s (shard) WHERE {{template "knownGeneration" .}} > 0) AS s (shard)
WHERE (SELECT n.generation {{template "fromNewestRecord" .}}) IS NULL;
