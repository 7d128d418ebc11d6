-- Runs after each claim, so that it sees every change that the claim saw: whether any row can block others, the position
-- of the sequence, and which of the known long transactions are still open. An idle relay writes nothing, so only
-- read_only shows it a switchover. With @has_dead_rows it assumes rows that block others, and steps over no dead row.
/* relayfleet:claim_state */
SELECT statement_timestamp() AS now, current_setting('transaction_read_only')::bool AS read_only,
       CASE WHEN @has_dead_rows::bool THEN true ELSE EXISTS (SELECT FROM {{.Table}} AS o WHERE {{template "isDelayed" .}}) END AS has_delayed,
       {{if .Halt}}CASE WHEN @has_dead_rows::bool THEN true ELSE EXISTS (SELECT FROM {{.Table}} AS o WHERE {{template "isFailed" .}}) END{{else}}false{{end}} AS has_halted,
       {{if .SequenceHasPosition}}{{template "sequencePosition" .}}{{else}}NULL::int8{{end}} AS sequence_position,
       {{template "openWriters" .}} AS open_writers;
