-- The rows of drain_left.sql, each with its due time. With ordering by key, only the first row of
-- each key is listed, and none if an earlier FAILED row halts the key.
{{define "rowsFromTheStart" -}}
{{if .ByKey -}}
SELECT k.id, k.due FROM (
        SELECT DISTINCT ON ({{.OrderKey}}) {{template "idAndDueTime" .}}, {{.OrderKey}} AS key, o.{{.Order}} AS number
        FROM {{.Table}} AS o
        WHERE {{template "isUnresolved" .}} AND {{.OrderKey}} IS NOT NULL AND {{template "mayBeFromTheStart" .}}
        ORDER BY {{.OrderKey}}, o.{{.Order}}) AS k
    {{- if .Halt}}
    WHERE (k.number > (
        SELECT o.{{.Order}} FROM {{.Table}} AS o
        WHERE {{template "isFailed" .}} AND {{.OrderKey}} BETWEEN k.key AND k.key
        ORDER BY {{.OrderKey}}, o.{{.Order}} LIMIT 1)) IS NOT TRUE
    {{- end}}
    UNION ALL
    SELECT {{template "idAndDueTime" .}} FROM {{.Table}} AS o
    WHERE {{template "isUnresolved" .}} AND {{.OrderKey}} IS NULL AND {{template "mayBeFromTheStart" .}}
{{- else -}}
SELECT {{template "idAndDueTime" .}} FROM {{.Table}} AS o
    WHERE {{template "isQueued" .}}
      AND {{template "mayBeFromTheStart" .}}
    UNION ALL
    SELECT {{template "idAndDueTime" .}} FROM {{.Table}} AS o
    WHERE {{template "isSuspectedPoison" .}}
      AND {{template "mayBeFromTheStart" .}}
{{- end}}
{{- end}}

-- A drain waits for a claimed row as for a due one.
{{define "idAndDueTime" -}}
o.{{.ID}} AS id, CASE WHEN {{template "isClaimed" .}} THEN '-infinity' ELSE o.{{.DueTime}} END AS due
{{- end}}

-- True if row o may have been committed at the start of the drain. An integer ordering column
-- decides that. Without one, a row is known to be newer only if its row version is newer and that
-- version does not come from an update. So the row must never have been claimed, and its time must
-- not be before the start. The time covers updates by the user, and claims that were released
-- without a trace. IS TRUE keeps the planner on the indexes of unpublished rows.
{{define "mayBeFromTheStart" -}}
{{if .OrderIsInteger -}}
          (o.{{.Order}} <= @highest::int8) IS TRUE
{{- else -}}
          (age(o.xmin) NOT BETWEEN 0 AND age(@next_transaction::xid) OR {{template "isClaimed" .}}
           OR {{.AttemptsOrZero}} > 0 OR {{.GenerationOrZero}} > 0
           {{- if .HasCreated}}
           OR {{.CreatedOrNull}} BETWEEN {{.UnsetUntil}} AND @start::timestamptz) IS TRUE
           {{- else}}
           OR o.{{.DueTime}} BETWEEN {{.UnsetUntil}} AND @start::timestamptz) IS TRUE
           {{- end}}
{{- end}}
{{- end}}
