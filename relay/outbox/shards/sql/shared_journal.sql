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
