-- What identifies a claimed row.
{{define "identity" -}}
o.{{.ID}} AS id, {{.PartitionText}} AS partition, o.{{.EventID}} AS event_id, o.{{.Order}}::int8 AS number,
               {{.KeyHash}} AS key_hash, o.ctid AS tid, o.xmin AS version, o.{{.Attempts}}::int8 AS attempts
{{- end}}

-- The rows of a claim that are still unpublished, each found by its primary key. After a TRUNCATE
-- or a restore, another event can have the same id. CASE keeps the planner off the partial indexes.
{{define "fromClaimedRows" -}}
{{template "fromRowsOfClaim" .}}
    WHERE CASE WHEN o.{{.IsUnsent}} AND o.{{.FailedAt}} IS NULL
               THEN {{template "hasEventOfC" .}} END
{{- end}}

-- Like "fromClaimedRows", for events that the broker has acknowledged. It includes a row that was
-- marked as FAILED on request meanwhile: if that row stayed, a replay would publish its event
-- twice.
{{define "fromPublishedRows" -}}
{{template "fromRowsOfClaim" .}}
    WHERE CASE WHEN o.{{.IsUnsent}} AND (o.{{.FailedAt}} IS NULL OR {{template "wasMarked" .}})
               THEN {{template "hasEventOfC" .}} END
{{- end}}

{{define "fromRowsOfClaim" -}}
FROM unnest(@ids::{{.IDType}}[], @partitions::text[], @events::text[], @versions::xid[])
        WITH ORDINALITY AS c (id, partition, event, version, ordinal)
    JOIN {{.Table}} AS o ON {{template "hasPrimaryKeyOfC" .}}
{{- end}}

-- The primary keys of the rows that settle_lock.sql has locked in this transaction. IS TRUE makes
-- PostgreSQL hash their ordinals.
{{define "lockedRows" -}}
SELECT c.id, c.partition
    FROM unnest(@ids::{{.IDType}}[], @partitions::text[]) WITH ORDINALITY AS c (id, partition, ordinal)
    WHERE (c.ordinal IN (SELECT unnest(NULLIF(current_setting('relayfleet.locked_rows', true), '')::int8[]))) IS TRUE
{{- end}}

{{define "hasEventOfC" -}}
{{if .EventIDIsReusable -}}
    {{template "hasVersionOfC" .}}
{{- else -}}
    COALESCE(o.{{.EventID}}::text, '') = c.event
{{- end}}
{{- end}}

-- Whether the last failure of row o came from mark_failed.sql. This stays true after a replay,
-- which does not clear the error.
{{define "wasMarked" -}}
COALESCE({{.ErrorText}} = {{template "markedError" .}}, false)
{{- end}}

-- Whether row o still has the version that was claimed, or was changed only by this transaction. A
-- trigger or rule may turn settle_delete.sql into an UPDATE. The new version then has another xmin,
-- but inherits that statement's row lock, so its xmax is this transaction.
{{define "hasVersionOfC" -}}
o.xmin = c.version OR o.xmax = pg_current_xact_id_if_assigned()::xid
{{- end}}

-- Finds row o by the primary key of c. It uses = ANY because with a plain =, and statistics from
-- when the table had one row, the planner reads the whole primary key.
{{define "hasPrimaryKeyOfC" -}}
o.{{.ID}} = ANY (ARRAY[c.id])
      {{- if .PartitionKey}}
      AND o.{{.PartitionKey}} = ANY (ARRAY[c.partition::{{.PartitionType}}])
      {{- end}}
      {{- template "andInReadPartitions" .}}
{{- end}}

-- The exact row versions that the claim has read, found by ctid without an index lookup. A table
-- rewrite moves rows, but it also makes version.sql fail, which rolls the transaction back.
-- @tids is sorted, so width_bucket can find the index of a row's ctid, and with it the expected
-- version. A join would take twice as long.
{{define "unchangedRows" -}}
o.ctid = ANY (@tids::tid[])
  AND (o.xmin = (@versions::xid[])[width_bucket(o.ctid, @tids::tid[])]) IS TRUE
{{- end}}

-- A foreign key references the table or a partition. A delete would cascade through it, or fail.
{{define "isReferenced" -}}
EXISTS (
        SELECT FROM pg_trigger AS t JOIN pg_constraint AS f ON f.oid = t.tgconstraint AND f.confrelid = t.tgrelid
        {{- if .InReadPartitions}}
        WHERE t.tgrelid = ANY ({{.TableName}}::regclass::oid || {{.ReadPartitions}}::oid[]))
        {{- else if .Partitioned}}
        WHERE t.tgrelid = ANY ({{template "tableAndPartitions" .}}))
        {{- else}}
        WHERE t.tgrelid = ANY (ARRAY[{{.TableName}}::regclass::oid]))
        {{- end}}
{{- end}}

-- A BEFORE DELETE trigger (2 and 8 in tgtype) or a rule may update a row instead of deleting it.
{{define "mayDeleteSoftly" -}}
EXISTS (
        SELECT FROM pg_trigger AS t WHERE t.tgrelid = {{.TableName}}::regclass AND t.tgtype & 10 = 10
        UNION ALL
        SELECT FROM pg_rewrite AS r WHERE r.ev_class = {{.TableName}}::regclass AND r.ev_type = '4')
{{- end}}

-- The OIDs of the table and its partitions. pg_partition_tree locks every partition, so a statement
-- that skips empty partitions reads pg_inherits instead. That is enough, because partitions are
-- skipped only on a table with one level of them.
{{define "tableAndPartitions" -}}
{{if .InReadPartitions -}}
    {{.TableName}}::regclass::oid || ARRAY(SELECT i.inhrelid FROM pg_inherits AS i WHERE i.inhparent = {{.TableName}}::regclass)
{{- else -}}
    {{.TableName}}::regclass::oid || ARRAY(SELECT p.relid::oid FROM pg_partition_tree({{.TableName}}::regclass) AS p)
{{- end}}
{{- end}}
