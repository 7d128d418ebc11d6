-- With claims by shard: tests whether a CHECK constraint refuses a synthetic row. It reads no table.
/* relayfleet:check_refused_state */
SELECT ({{.Constraint}}) IS FALSE AS refused
FROM ({{.SyntheticRows}}) AS synthetic;
