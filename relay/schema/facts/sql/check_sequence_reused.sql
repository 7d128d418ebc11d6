-- With ordering by key: tests whether the sequence is below the highest id. It uses the primary key.
/* relayfleet:check_sequence_reused */
SELECT ({{.Position}} < (SELECT max({{.Sequence}}) FROM {{.Table}})) IS TRUE AS found;
