-- Lists FAILED rows for the command line, oldest first. If a row cannot be read, the rows are listed again without their
-- values, and then read by address. The values that are named in omitted are not read.
/* relayfleet:replay_list */
SELECT o.tableoid, o.ctid AS tid,
       CASE WHEN 'id' <> ALL (@omitted::text[]) THEN o.{{.ID}}::text
            ELSE encode(convert_to(o.{{.ID}}::text, getdatabaseencoding()), 'escape') END AS id,
       CASE WHEN 'partition' <> ALL (@omitted::text[]) THEN {{.PartitionText}} END AS partition,
       CASE WHEN 'event_id' <> ALL (@omitted::text[]) THEN o.{{.EventID}}::text END AS event_id,
       CASE WHEN 'topic' <> ALL (@omitted::text[]) THEN {{.TopicText}} END AS topic,
       CASE WHEN 'key' <> ALL (@omitted::text[]) THEN {{.KeyText}} END AS key,
       CASE WHEN 'error' <> ALL (@omitted::text[]) THEN {{.ErrorText}} END AS error,
       CASE WHEN 'size' <> ALL (@omitted::text[]) THEN octet_length({{.Payload}}) END AS size,
       CASE WHEN 'headers' <> ALL (@omitted::text[]) THEN {{.HeadersText}} END AS headers,
       CASE WHEN 'payload' <> ALL (@omitted::text[]) THEN {{.Payload}} END AS payload,
       {{if and .ByKey .Halt}}CASE WHEN 'blocked' <> ALL (@omitted::text[]) THEN {{template "blockedBehind" .}} END{{else}}0::int8{{end}} AS blocked,
       COALESCE({{.AttemptsOrZero}}, 0) AS attempts, {{.CreatedOrNull}} AS created_at, o.{{.ReplayTime}} AS failed_at
FROM {{.Table}} AS o
{{if .ByAddress -}}
WHERE o.ctid = @tid::tid AND o.tableoid = @tableoid::oid AND ({{template "isReplayable" .}}) IS TRUE
{{- else -}}
WHERE {{template "matchesReplay" .}}
ORDER BY o.{{.ReplayTime}}{{template "tieBreaker" .}}
LIMIT @limit::int8
{{- end}};
