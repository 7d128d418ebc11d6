-- The oldest rows that a replay has left. It locks nothing: replay.sql checks each row again.
/* relayfleet:replay_find */
SELECT o.{{.ID}} AS id, {{.PartitionText}} AS partition
FROM {{.Table}} AS o
WHERE {{template "matchesReplay" .}}
  AND {{template "isNotReplayed" .}}
{{- if or .SelectsWaiting (and .Republish .OrdersTable)}}
ORDER BY o.{{.Order}}
{{- else}}
ORDER BY o.{{.ReplayTime}}{{template "tieBreaker" .}}
{{- end}}
LIMIT @limit::int8;
