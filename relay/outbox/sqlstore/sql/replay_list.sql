-- Lists FAILED rows for the command line, oldest first.
/* relayfleet:replay_list */
SELECT o.{{.ID}} AS id, {{.PartitionText}} AS partition,
       o.{{.EventID}}::text AS event_id, {{.TopicText}} AS topic, {{.KeyText}} AS key, COALESCE({{.AttemptsOrZero}}, 0) AS attempts,
       {{.CreatedOrNull}} AS created_at, o.{{.ReplayTime}} AS failed_at, {{.ErrorText}} AS error, {{.HeadersText}} AS headers,
       octet_length({{.Payload}}) AS size, {{if .WithPayloads}}{{.Payload}}{{else}}NULL::bytea{{end}} AS payload
FROM {{.Table}} AS o
WHERE {{template "matchesReplay" .}}
ORDER BY o.{{.ReplayTime}}{{template "tieBreaker" .}}
LIMIT @limit::int8;
