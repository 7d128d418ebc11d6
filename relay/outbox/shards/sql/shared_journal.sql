-- The newest record of shard s.shard. A backward scan meets it first, however many dead versions an old snapshot keeps.
{{define "fromNewestRecord" -}}
FROM {{if .OfSecondJournal}}{{.SecondJournalTable}}{{else}}{{.JournalTable}}{{end}} AS n
        WHERE n.outbox = {{.TableName}}::regclass AND n.shard = s.shard
        ORDER BY n.generation DESC LIMIT 1
{{- end}}

-- False for a record from a dump, and after a change of the columns that name a row. A record from a dump was written by another
-- transaction than it says. So was one that pg_repack or ALTER TABLE has copied, but a rewrite ends by giving the journal
-- another TOAST table, which no restore does.
{{define "namesTheseRows" -}}
(j.key_columns = {{.KeyColumns}} AND (j.written_by = j.xmin OR j.written_by <> '0' AND age(j.xmin) >= (
        SELECT age(swapped.xmin) FROM pg_class AS t
        JOIN pg_depend AS swapped ON swapped.classid = t.tableoid AND swapped.objid = t.reltoastrelid
        JOIN pg_attribute AS created ON created.attrelid = t.oid AND created.attnum = -1
        WHERE t.oid = {{.JournalTableName}}::regclass AND swapped.xmin <> created.xmin AND age(swapped.xmin) >= 0 LIMIT 1)))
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
