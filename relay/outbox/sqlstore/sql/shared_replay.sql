-- The rows that a replay selects. A row without a time, as an earlier publisher may leave it,
-- counts as very old: it passes the upper bound of the time range, and fails any lower bound.
{{define "matchesReplay" -}}
{{if .SelectsWaiting -}}
    {{template "isWaiting" .}}
{{- else -}}
    {{template "isReplayable" .}}
{{- end}}
  AND ({{.SelectedTime}} < @before::timestamptz) IS NOT FALSE
  AND (@since::timestamptz IS NULL OR {{.SelectedTime}} >= @since::timestamptz)
  {{- if .ByIDs}}
  AND o.{{.ID}} = ANY (@ids::{{.IDType}}[])
  {{- end}}
  AND (@keys::text[] IS NULL OR {{.KeyText}} = ANY (@keys::text[]))
  AND {{template "hasSelectedTopic" .}}
  AND (@error_pattern::text IS NULL OR {{.ErrorText}} LIKE @error_pattern::text ESCAPE '')
{{- end}}

-- The empty text stands for the fleet's topic.
{{define "hasSelectedTopic" -}}
(@topics::text[] IS NULL OR {{.OwnTopic}} COLLATE "C" = ANY (@topics::text[]))
{{- end}}

-- The error of a row that mark_failed.sql has changed. Relays that claim by shard recognize such a
-- row by it.
{{define "markedError" -}}
left('{{.WhyMarked}}', {{.ErrorLength}})
{{- end}}

-- True if this replay has no audit record for row o. It is a subquery on the audit table's whole
-- key, because a join could read all records of the replay for each row.
{{define "isNotReplayed" -}}
(
      SELECT true FROM {{.AuditTable}} AS r
      WHERE r.replay = @replay::bytea AND r.outbox = {{.TableName}}::regclass
        AND r.event = COALESCE(o.{{.EventID}}::text, o.{{.ID}}::text)
        AND r.id = o.{{.ID}}::text) IS NULL
{{- end}}

-- The end of replay.sql, after its UPDATE.
{{define "recordReplayed" -}}
RETURNING o.{{.ID}} AS id, {{.PartitionText}} AS partition, COALESCE(o.{{.EventID}}::text, o.{{.ID}}::text) AS event, {{.ErrorText}} AS error
{{template "writeAuditRecords" .}}
{{- end}}

{{define "writeAuditRecords" -}}
), recorded AS (
    {{- if .AuditHasName}}
    INSERT INTO {{.AuditTable}} (replay, event, id, outbox, reason, requested_by, previous_error, outbox_name)
    SELECT @replay::bytea, d.event, d.id::text, {{.TableName}}::regclass, @reason::text, @requested_by::text, min(d.error), {{.TableName}}
    {{- else}}
    INSERT INTO {{.AuditTable}} (replay, event, id, outbox, reason, requested_by, previous_error)
    SELECT @replay::bytea, d.event, d.id::text, {{.TableName}}::regclass, @reason::text, @requested_by::text, min(d.error)
    {{- end}}
    FROM replayed AS d
    GROUP BY d.event, d.id
)
SELECT d.id, d.partition FROM replayed AS d
{{- end}}
