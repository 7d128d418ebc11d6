-- Marks a row as FAILED that no relay can claim.
/* relayfleet:refusing_fail */
WITH candidate AS MATERIALIZED (
    {{template "listedRows" .}}
)
UPDATE {{.Table}} AS o
SET {{.StatusColumn}} = {{.Failed}}, {{.LeaseUntil}} = NULL,
    {{- if .Attempts}}
    {{.Attempts}} = LEAST(COALESCE(o.{{.Attempts}}, 0), 32765) + 1,
    {{- end}}
    {{- if .LastError}}
    {{.LastError}} = left(@reason::text, {{.ErrorLength}}),
    {{- end}}
    {{.FailedTime}} = statement_timestamp()
FROM candidate AS c
WHERE {{template "isCandidate" .}};
