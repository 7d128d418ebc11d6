-- Names one version of row o. Unlike an id it is always readable, and it changes when the row is
-- corrected.
{{define "rowVersion" -}}
concat(o.tableoid, o.ctid, o.xmin)
{{- end}}

-- Skips the rows that are known to make claims fail. The jsonb object serves as a hash set.
{{define "andNotPassedOver" -}}
{{if .PassesOver}}
      AND NOT (SELECT @passed_over::text::jsonb) ? {{template "rowVersion" .}}
{{- end}}
{{- end}}

{{define "isCandidate" -}}
o.{{.ID}} = c.id
  {{- if .PartitionKey}}
  AND o.{{.PartitionKey}} = c.partition_key
  {{- end}}
{{- end}}

-- Ends a claim that only lists its rows. The id is for the log, so it is escaped.
{{define "listCandidates" -}}
SELECT o.ctid::text AS tid, {{template "rowVersion" .}} AS version,
       left(encode(convert_to(o.{{.ID}}::text, getdatabaseencoding()), 'escape'), 256) AS id
FROM candidate AS c JOIN {{.Table}} AS o ON {{template "isCandidate" .}};
{{- end}}

-- The listed rows that have not changed since.
{{define "listedRows" -}}
SELECT {{template "idAndPartitionKey" .}}
    FROM {{.Table}} AS o
    WHERE o.ctid = ANY (@tids::text[]::tid[]) AND {{template "rowVersion" .}} = ANY (@versions::text[])
    FOR UPDATE SKIP LOCKED
{{- end}}
