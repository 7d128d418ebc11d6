-- Tests whether a CHECK constraint refuses a synthetic row, or a waiting row once it is marked as
-- published.
/* relayfleet:check_refused_state */
SELECT ({{.Constraint}}) IS FALSE AS refused
FROM ({{.SyntheticRows}}) AS synthetic;
