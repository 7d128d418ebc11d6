-- Schedules another attempt. Delays (microseconds) and reasons are JSON objects by id.
-- The delay is stored, so that it survives a restart of the relay.
/* relayfleet:settle_retry */
UPDATE {{.Table}} AS o
SET
    {{- if .InProgress}}
    {{.StatusColumn}} = {{.Ready}},
    {{- end}}
    {{.LeaseUntil}} = NULL,
    {{- if .ClaimToken}}
    {{.ClaimToken}} = NULL,
    {{- end}}
    {{- if .LastError}}
    {{.LastError}} = left(@reasons::jsonb ->> o.{{.ID}}::text, {{.ErrorLength}}),
    {{- end}}
    {{.NextAttemptAt}} = clock_timestamp() + (
        (@delays::jsonb ->> o.{{.ID}}::text)::float8 * '1 microsecond'::interval)
WHERE {{template "guard" .}};
