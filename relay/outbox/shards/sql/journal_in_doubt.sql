-- How many events have been in doubt since the journal was made.
/* relayfleet:journal_in_doubt */
SELECT COALESCE(sum((SELECT n.in_doubt {{template "fromNewestRecord" .}})), 0)::int8 AS in_doubt
FROM generate_series(0::int8, {{.LastShard}}) AS s (shard);
