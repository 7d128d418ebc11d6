-- The newest record of shard s.shard. A backward scan meets it first, however many dead versions an old snapshot keeps.
{{define "fromNewestRecord" -}}
FROM {{.JournalTable}} AS n
        WHERE n.outbox = {{.TableName}}::regclass AND n.shard = s.shard
        ORDER BY n.generation DESC LIMIT 1
{{- end}}

{{define "isNewestRecordOfShards" -}}
j.ctid = ANY (ARRAY(SELECT (
        SELECT n.ctid {{template "fromNewestRecord" .}}) FROM unnest(@shards::int8[]) AS s (shard)))
{{- end}}

-- False for a record from a dump, which was written by another transaction than it says, and after a change of the columns that name a row.
{{define "namesTheseRows" -}}
j.written_by = j.xmin AND j.key_columns = {{.KeyColumns}}
{{- end}}

-- The generation of shard s.shard that the relay knows to be durable, or 0.
{{define "knownGeneration" -}}
(@known::int8[])[s.shard + 1]
{{- end}}

{{define "clockAsGeneration" -}}
(extract(epoch FROM now()) * 1000000)::int8
{{- end}}

{{define "highestNumber" -}}
(SELECT max(o.{{.Order}})::int8 FROM {{.Table}} AS o)
{{- end}}
