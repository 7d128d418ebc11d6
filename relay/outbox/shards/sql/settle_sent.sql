-- Removes published rows that have not changed since the claim. settle_delete.sql and
-- settle_mark.sql handle the others.
/* relayfleet:settle_sent */
{{- if .KeepsRows}}
UPDATE {{.Table}} AS o SET {{.SentAt}} = {{.SentStamp}}
WHERE {{template "unchangedRows" .}}
{{- else}}
DELETE FROM {{.Table}} AS o
WHERE {{template "unchangedRows" .}}
  AND NOT {{template "isReferenced" .}}
  AND NOT {{template "mayDeleteSoftly" .}}
  {{- if or .EventIDIsReusable .ByKey}}
  AND NOT row_security_active({{.TableName}}::regclass)
  {{- end}}
{{- end}};
