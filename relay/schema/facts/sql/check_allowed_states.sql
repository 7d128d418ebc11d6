-- Evaluates a CHECK constraint over synthetic rows to find the states that it allows. It reads no
-- table.
/* relayfleet:check_allowed_states */
SELECT {{.Status}}::text AS status,
       {{.LeaseUntil}} IS NOT NULL AS has_lease,
       {{- if .FailedAt}}
       {{.FailedAt}} IS NOT NULL AS has_failed_at,
       {{- else}}
       false AS has_failed_at,
       {{- end}}
       bool_or(({{.Constraint}}) IS NOT FALSE) AS allowed
FROM ({{.SyntheticRows}}) AS synthetic
GROUP BY 1, 2, 3;
