-- The columns that a claim writes. The cap keeps attempts within smallint.
{{define "claimColumns" -}}
{{.LeaseUntil}} = statement_timestamp() + @lease::interval
    {{- if .InProgress}},
    {{.StatusColumn}} = {{.InProgress}}
    {{- end}}
    {{- if .Generation}},
    {{.Generation}} = COALESCE(o.{{.Generation}}, 0) + 1
    {{- end}}
    {{- if .Attempts}},
    {{.Attempts}} = LEAST(COALESCE(o.{{.Attempts}}, 0), 32766)
        + (CASE WHEN {{template "expiredInOutage" .}} THEN 0 ELSE 1 END)
    {{- end}}
    {{- if .ClaimToken}},
    {{.ClaimToken}} = (SELECT @token::text::{{.TokenType}})
    {{- end}}
{{- end}}

-- The result of a claim. due is the row's next attempt time, which a release keeps. That is so even
-- if the row was claimed because its lease had expired.
{{define "claimResult" -}}
o.{{.ID}} AS id, {{.GenerationOrZero}} AS generation, {{.CounterOrZero}} AS attempts, o.{{.DueTime}} AS due,
          {{template "estimatedBytes" .}}, {{.PartitionText}} AS partition, pg_current_xact_id()::xid AS version
{{- end}}

-- With ordering by key: no earlier row of the same key blocks row o. The search goes backwards from
-- o, since dead index entries gather at the start of a key.
{{define "andFirstOfItsKey" -}}
{{if .ByKey}}
      AND (SELECT true FROM {{.Table}} AS e
           WHERE {{.EarlierKey}} = {{.OrderKey}} AND e.{{.Order}} < o.{{.Order}}
             AND e.{{.Status}} = ANY ({{.ReadyOrInProgress}})
             {{- if .InFilter}}
             AND e.{{.InFilter}}
             {{- end}}
           ORDER BY {{.EarlierKey}} DESC, e.{{.Order}} DESC LIMIT 1) IS NULL
{{- end}}
{{- if and .ByKey .Halt}}
      AND NOT EXISTS (SELECT FROM {{.Table}} AS e
                      WHERE {{.EarlierKey}} = {{.OrderKey}} AND e.{{.Order}} < o.{{.Order}}
                        AND e.{{.Status}} = {{.Failed}}
                        {{- if .InFilter}}
                        AND e.{{.InFilter}}
                        {{- end}})
{{- end}}
{{- end}}

-- The rows that a claim may read.
{{define "isOfClaim" -}}
{{if .ClaimToken -}}
  o.{{.ID}} = ANY (@ids::{{.IDType}}[])
  {{- template "andInPartitions" .}}
  AND o.{{.ClaimToken}} = (SELECT @fence::text::{{.TokenType}})
{{- else -}}
  {{template "guard" .}}
{{- end}}
{{- end}}
