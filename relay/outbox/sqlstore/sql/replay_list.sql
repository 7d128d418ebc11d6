-- Lists FAILED rows for the command line, oldest first. The values that are named in omitted are
-- not read. If a row cannot be read, the caller lists the rows again without their values, and then
-- reads each by its address.
--
-- To count the rows that a FAILED row blocks, it counts the waiting rows up to the next listed row
-- of the same key, and adds the total of that next row. So each waiting row is read only once.
/* relayfleet:replay_list */
{{if and .ByKey .Halt -}}
SELECT k.tableoid, k.tid, k.id, k.partition, k.event_id, k.topic, k.key, k.error, k.size, k.headers, k.payload, k.attempts, k.created_at, k.failed_at,
       CASE WHEN 'blocked' <> ALL (@omitted::text[])
            THEN LEAST(sum(b.blocked) OVER (PARTITION BY k.ordering_key ORDER BY k.number DESC), {{.BacklogCap}})::int8 END AS blocked
FROM (
SELECT l.*, lead(l.number, 1, 9223372036854775807) OVER (PARTITION BY l.ordering_key ORDER BY l.number) AS next_number
FROM (
{{end -}}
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
       {{- if and .ByKey .Halt}}
       CASE WHEN 'blocked' <> ALL (@omitted::text[]) THEN {{template "orderingKey" .}} END AS ordering_key,
       o.{{.Order}}::int8 AS number,
       {{- else}}
       0::int8 AS blocked,
       {{- end}}
       COALESCE({{.AttemptsOrZero}}, 0) AS attempts, {{.CreatedOrNull}} AS created_at, o.{{.ReplayTime}} AS failed_at
FROM {{.Table}} AS o
{{if .ByAddress -}}
WHERE o.ctid = @tid::tid AND o.tableoid = @tableoid::oid AND ({{template "isReplayable" .}}) IS TRUE
{{- else -}}
WHERE {{template "matchesReplay" .}}
ORDER BY o.{{.ReplayTime}}{{template "tieBreaker" .}}
LIMIT @limit::int8
{{- end}}
{{- if and .ByKey .Halt}}
) AS l) AS k
CROSS JOIN LATERAL (
    SELECT count(*) AS blocked FROM (
        SELECT FROM {{.Table}} AS o
        WHERE {{template "mayBeBlocked" .}}
          AND {{template "orderingKey" .}} = ANY (ARRAY[k.ordering_key]) AND o.{{.Order}} > k.number AND o.{{.Order}} <= k.next_number
        ORDER BY {{template "orderingKey" .}}, o.{{.Order}} LIMIT {{.BacklogCap}}) AS w
) AS b
ORDER BY k.failed_at, k.number
{{- end}};
