-- The newest record of shard s.shard. A backward scan meets it first, however many dead versions an
-- old snapshot keeps.
{{define "fromNewestRecord" -}}
{{if .OfSecondJournal -}}
    FROM {{.SecondJournalTable}} AS n
{{- else -}}
    FROM {{.JournalTable}} AS n
{{- end}}
        WHERE n.outbox = {{.TableName}}::regclass AND n.shard = s.shard
        ORDER BY n.generation DESC LIMIT 1
{{- end}}

-- Whether the lists of journal record j still refer to the rows of this outbox. They do not after a
-- change of the primary key's columns, or if the record was restored from a dump.
-- A record from a dump is recognised by an xmin that differs from its written_by. A rewrite of the
-- journal by pg_repack or ALTER TABLE changes xmin too. But a rewrite ends by giving the journal
-- another TOAST table, which no restore does, so a record that is no newer than that swap is
-- accepted.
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
