-- Marks rows as FAILED. The reasons are a JSON object by id. The token stays, as in
-- settle_sent.sql.
/* relayfleet:settle_failed */
UPDATE {{.Table}} AS o
SET {{.StatusColumn}} = {{.Failed}}, {{.LeaseUntil}} = NULL,
    {{- if .LastError}}
    {{.LastError}} = left(@reasons::jsonb ->> o.{{.ID}}::text, {{.ErrorLength}}),
    {{- end}}
    {{.FailedTime}} = statement_timestamp()
WHERE {{template "guard" .}};
