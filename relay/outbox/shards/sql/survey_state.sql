-- Begins each survey. It reads no row of the table: only the sequence, the snapshot and statistics.
/* relayfleet:survey_state */
SELECT {{if .SequenceHasPosition}}{{template "sequencePosition" .}}{{else}}NULL::int8{{end}} AS sequence_position,
       {{template "openWriters" .}} AS open_writers,
       {{template "deadRows" .}} AS dead_rows,
       (SELECT sum(pg_stat_get_tuples_updated(t))::int8 FROM unnest({{template "tableAndPartitions" .}}) AS t) AS updates,
       {{if .KeepsRows}}{{template "auditRecords" .}}{{else}}0::int8{{end}} AS replayed;
