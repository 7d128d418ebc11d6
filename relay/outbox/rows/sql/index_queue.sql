-- Unresolved rows in the order of claim.sql, except suspected poison events.
CREATE INDEX {{.Index}} ON {{.Table}}
    {{- if .InProgress}}
    ((CASE WHEN {{.Status}} = {{.InProgress}} THEN {{.LeaseTime}} ELSE {{.DueTime}} END){{template "indexTieBreaker" .}})
    {{- else}}
    ((CASE WHEN {{.ClaimToken}} IS NOT NULL THEN {{.LeaseTime}} ELSE {{.DueTime}} END){{template "indexTieBreaker" .}})
    {{- end}}
    {{- if and .Counter .InProgress}}
    WHERE {{.Status}} = ANY ({{.ReadyOrInProgress}}) AND ({{.Status}} <> {{.InProgress}} OR {{.Counter}} < 2)
    {{- else if .Counter}}
    WHERE {{.Status}} = ANY ({{.ReadyOrInProgress}}) AND ({{.ClaimToken}} IS NULL OR {{.Counter}} < 2)
    {{- else}}
    WHERE {{.Status}} = ANY ({{.ReadyOrInProgress}})
    {{- end}}
    {{- template "andIndexInFilter" .}};
