-- With ordering by key: tests whether the sequence is below an id. It reads the primary key only
-- from the sequence's position on.
/* relayfleet:check_sequence_reused */
SELECT (SELECT {{.Sequence}} FROM {{.WholeTable}} WHERE {{.Sequence}} > {{.Position}} ORDER BY 1 LIMIT 1) IS NOT NULL AS found;
