-- The columns that identify row o, for a select list.
{{define "idAndPartitionKey" -}}
{{if .PartitionKey -}}
    o.{{.ID}} AS id, o.{{.PartitionKey}} AS partition_key
{{- else -}}
    o.{{.ID}} AS id
{{- end}}
{{- end}}

-- Ids may be unique only within a partition. The bounds let the executor skip partitions.
{{define "andInPartitions" -}}
{{if .PartitionKey}}
  AND o.{{.PartitionKey}} >= (SELECT p FROM unnest(@partitions::text[]::{{.PartitionType}}[]) AS p ORDER BY p LIMIT 1)
  AND o.{{.PartitionKey}} <= (SELECT p FROM unnest(@partitions::text[]::{{.PartitionType}}[]) AS p ORDER BY p DESC LIMIT 1)
  AND ((o.{{.ID}}, o.{{.PartitionKey}}) = ANY (
          SELECT c.id, c.partition_key
          FROM unnest(@ids::{{.IDType}}[], @partitions::text[]::{{.PartitionType}}[]) AS c (id, partition_key)
      )) IS TRUE
{{- end}}
{{- end}}

-- Breaks ties in an ORDER BY by the ordering column. If that is a text of unlimited length, the
-- indexes leave it out, and so does the ORDER BY.
{{define "tieBreaker" -}}
{{if .OrderIsIndexed}}, o.{{.Order}}{{end}}
{{- end}}

-- Like "tieBreaker", for the columns of an index.
{{define "indexTieBreaker" -}}
{{if .OrderIsIndexed}}, {{.Order}}{{end}}
{{- end}}

-- The time since which a row has waited, from the columns since (its due time) and created. If the
-- due time is unset, the time of creation counts instead.
{{define "waitingSince" -}}
CASE WHEN since > {{.UnsetUntil}} THEN since ELSE created END
{{- end}}

-- Every number that the sequence gives from here on is higher. It reads the sequence twice, because
-- a read can see a value 32 ahead while nextval writes that to the WAL. If both reads do, the
-- sequence has passed the first value between them. pg_sequence_last_value would be exact, but it
-- takes the lock by which writers.sql recognises writers.
{{define "sequencePosition" -}}
LEAST({{template "sequenceRead" .}}, {{template "sequenceRead" .}})
{{- end}}

{{define "sequenceRead" -}}
(SELECT s.last_value - (NOT s.is_called)::int4 FROM {{.Sequence}} AS s)
{{- end}}

-- Every search for rows by their state, and every index, is limited to the rows of the filter.
{{define "andInFilter" -}}
{{if .InFilter}} AND o.{{.InFilter}}{{end}}
{{- template "andInReadPartitions" .}}
{{- end}}

-- Excludes the empty partitions. The bounds are constants, so that the planner can prune them.
-- partitions_empty.sql checks that they are still empty.
{{define "andInReadPartitions" -}}
{{if .InReadPartitions}} AND {{.InReadPartitions}}{{end}}
{{- end}}

{{define "andIndexInFilter" -}}
{{if .InFilter}} AND {{.InFilter}}{{end}}
{{- end}}
