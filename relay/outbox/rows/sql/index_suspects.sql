-- Rows claimed for the second time or more, in the order of claim_poison.sql.
CREATE INDEX {{.Index}} ON {{.Table}} ({{.Counter}} DESC, {{.LeaseUntil}}{{template "indexTieBreaker" .}})
    {{- if .InProgress}}
    WHERE {{.Status}} = {{.InProgress}} AND {{.Counter}} >= 2
    {{- else}}
    WHERE {{.Status}} = {{.Ready}} AND {{.ClaimToken}} IS NOT NULL AND {{.Counter}} >= 2
    {{- end}}
      {{- template "andIndexInFilter" .}};
