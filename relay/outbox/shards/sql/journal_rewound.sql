-- Puts all rows of the outbox in doubt if a record is missing, or older than this relay knows it to have been.
-- Generations go on from the clock, so that the lost ones do not come again. The owners of shards then take them anew.
/* relayfleet:journal_rewound */
UPDATE {{.JournalTable}} AS j
SET generation = GREATEST(j.generation + 1, {{template "clockAsGeneration" .}}), written_by = pg_current_xact_id()::xid,
    restored_up_to = {{template "highestNumber" .}}
WHERE j.ctid = ANY (ARRAY(SELECT (
        SELECT n.ctid {{template "fromNewestRecord" .}}) FROM generate_series(0::int8, {{.LastShard}}) AS s (shard)))
  AND {{template "namesTheseRows" .}}
  AND EXISTS (SELECT FROM generate_series(0::int8, {{.LastShard}}) AS s (shard)
              WHERE COALESCE((SELECT n.generation {{template "fromNewestRecord" .}}), 0) < {{template "knownGeneration" .}});
