-- A table without an in-progress status marks a claim by its token alone.
{{define "isClaimed" -}}
{{if .InProgress -}}
    o.{{.Status}} = {{.InProgress}}
{{- else -}}
    o.{{.ClaimToken}} IS NOT NULL
{{- end}}
{{- end}}

{{define "isUnresolved" -}}
o.{{.Status}} = ANY ({{.ReadyOrInProgress}}){{template "andInFilter" .}}
{{- end}}

{{define "isFailed" -}}
o.{{.Status}} = {{.Failed}}{{template "andInFilter" .}}
{{- end}}

-- When a row can be claimed. An expired claim can be taken again, from the end of its lease.
{{define "dueAt" -}}
(CASE WHEN {{template "isClaimed" .}} THEN o.{{.LeaseTime}} ELSE o.{{.DueTime}} END)
{{- end}}

-- The predicate of the queue index. Counter is the attempts column, or else the generation: a row
-- that is claimed for the second time or later is left out. It is a suspected poison event once
-- that lease expires.
{{define "isQueued" -}}
{{template "isUnresolved" .}}
{{- if and .Counter .InProgress}}
      AND (o.{{.Status}} <> {{.InProgress}} OR o.{{.Counter}} < 2)
{{- else if .Counter}}
      AND (o.{{.ClaimToken}} IS NULL OR o.{{.Counter}} < 2)
{{- end}}
      {{- template "andNotPassedOver" .}}
{{- end}}

-- The predicate of the suspects index.
{{define "isSuspectedPoison" -}}
{{if and .Counter .InProgress -}}
      o.{{.Status}} = {{.InProgress}}
      AND o.{{.Counter}} >= 2
      {{- template "andInFilter" .}}
      {{- template "andNotPassedOver" .}}
{{- else if .Counter -}}
      o.{{.Status}} = {{.Ready}} AND o.{{.ClaimToken}} IS NOT NULL
      AND o.{{.Counter}} >= 2
      {{- template "andInFilter" .}}
      {{- template "andNotPassedOver" .}}
{{- else -}}
      false
{{- end}}
{{- end}}

{{define "isClaimable" -}}
{{template "isQueued" .}}
      AND {{template "dueAt" .}} <= statement_timestamp()
{{- end}}

-- isClaimable for rows found by id. The concatenation keeps the planner off the partial indexes.
{{define "isStillClaimable" -}}
(o.{{.Status}}::text || '') = ANY ({{.ReadyOrInProgress}})
      AND {{template "dueAt" .}} <= statement_timestamp()
{{- end}}

-- The row is due later, or has no due time.
{{define "isDelayed" -}}
COALESCE({{template "dueAt" .}} > statement_timestamp() AND ({{template "isClaimed" .}}) IS NOT TRUE, true)
{{- end}}

-- The lease expired while the database was unreachable, which is no fault of the event.
{{define "expiredInOutage" -}}
(CASE WHEN {{template "isClaimed" .}} THEN o.{{.LeaseTime}} END) <@ (SELECT @outages::text::tstzmultirange)
{{- end}}

{{define "isReplayable" -}}
{{if .Republish -}}
    o.{{.Status}} = {{.Sent}}
{{- else -}}
    o.{{.Status}} = {{.Failed}}
{{- end}}
{{- template "andInFilter" .}}
{{- end}}

-- The rows that wait behind number k.number of key k.key.
{{define "rowsBehindK" -}}
SELECT FROM {{.Table}} AS o
        WHERE {{template "isUnresolved" .}}
          AND {{.OrderKey}} BETWEEN k.key AND k.key AND o.{{.Order}} > k.number
        ORDER BY {{.OrderKey}}, o.{{.Order}}
{{- end}}

-- The predicate and the first column of the index in which replay_list.sql counts blocked rows.
{{define "mayBeBlocked"}}{{template "isUnresolved" .}}{{end}}
{{define "orderingKey"}}{{.OrderKey}}{{end}}

{{define "isWaiting"}}{{template "isUnresolved" .}}{{end}}

-- mark_failed.sql leaves a row to its relay for as long as the claim is valid.
{{define "mayBeMarked" -}}
{{template "isUnresolved" .}}
           AND ({{template "isClaimed" .}} AND o.{{.LeaseTime}} > statement_timestamp()) IS NOT TRUE
{{- end}}

{{define "failedColumns" -}}
{{.StatusColumn}} = {{.Failed}}, {{.LeaseUntil}} = NULL,
        {{- if .ClaimToken}}
        {{.ClaimToken}} = NULL,
        {{- end}}
        {{.FailedTime}} = statement_timestamp()
{{- end}}

-- Lets a relay recognise a row in its next sample of the backlog, whatever the type of the id.
{{define "idHash"}}hashtextextended(concat(o.{{.ID}}), 0){{end}}

-- What the backlog counts as eligible or blocked.
{{define "isEligibleOrBlocked" -}}
{{template "isUnresolved" .}} AND ({{template "dueAt" .}} <= statement_timestamp() OR {{.IsPostponed}})
{{- end}}
