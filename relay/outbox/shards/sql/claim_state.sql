-- Runs after each claim, so that it sees every change that the claim saw: whether any row can block others, the position
-- of the sequence, and which of the known long transactions are still open. An idle relay writes nothing, so only
-- read_only shows it a switchover.
/* relayfleet:claim_state */
SELECT statement_timestamp() AS now, current_setting('transaction_read_only')::bool AS read_only,
       EXISTS (SELECT FROM {{.Table}} AS o WHERE {{template "isDelayed" .}}) AS has_delayed,
       {{if .Halt}}EXISTS (SELECT FROM {{.Table}} AS o WHERE {{template "isFailed" .}}){{else}}false{{end}} AS has_halted,
       {{if .SequenceHasPosition}}{{template "sequencePosition" .}}{{else}}NULL::int8{{end}} AS sequence_position,
       ARRAY(SELECT x::xid FROM pg_snapshot_xip(pg_current_snapshot()) AS x
             WHERE x::xid = ANY (@long_writers::xid[])) AS open_writers;
