-- Reads the state of the table for a claim: whether any row can block others, the position of the
-- sequence, and which of the known long transactions are still open. It runs after the listing, so
-- that it sees every change that the listing saw.
-- read_only tells an idle relay of a switchover. Such a relay writes nothing, so it would get no
-- error from a server that has become a standby.
-- With @has_dead_rows it assumes that there are blocking rows, because looking for them would step
-- over the dead rows.
-- It includes the check of version.sql, so it rolls back if the table has changed.
/* relayfleet:claim_state */
SELECT statement_timestamp() AS now, current_setting('transaction_read_only')::bool AS read_only,
       CASE WHEN @has_dead_rows::bool THEN true ELSE EXISTS (SELECT FROM {{.Table}} AS o WHERE {{template "isDelayed" .}}) END AS has_delayed,
       {{- if .Halt}}
       CASE WHEN @has_dead_rows::bool THEN true ELSE EXISTS (SELECT FROM {{.Table}} AS o WHERE {{template "isFailed" .}}) END AS has_halted,
       {{- else}}
       false AS has_halted,
       {{- end}}
       {{- if .SequenceHasPosition}}
       {{template "sequencePosition" .}} AS sequence_position,
       {{- else}}
       NULL::int8 AS sequence_position,
       {{- end}}
       {{template "openWriters" .}} AS open_writers,
       checked.assertion
FROM (
{{template "checkedVersion" .}}
) AS checked;
