-- Begins each survey. It reads no row of the table: only the sequence, the snapshot and statistics.
/* relayfleet:survey_state */
{{- if .SequenceHasPosition}}
SELECT {{template "sequencePosition" .}} AS sequence_position,
{{- else}}
SELECT NULL::int8 AS sequence_position,
{{- end}}
       {{template "openWriters" .}} AS open_writers,
       {{template "deadRows" .}} AS dead_rows,
       (SELECT sum(pg_stat_get_tuples_updated(t))::int8 FROM unnest({{template "tableAndPartitions" .}}) AS t) AS updates,
       {{- if .KeepsRows}}
       {{template "auditRecords" .}} AS replayed;
       {{- else}}
       0::int8 AS replayed;
       {{- end}}
