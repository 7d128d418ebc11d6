-- Reads the content of claimed rows that the claim has left out.
/* relayfleet:read */
SELECT c.ordinal, o.{{.ID}} AS id, {{.PartitionText}} AS partition, o.{{.EventID}}::text AS event_id,
       {{template "content" .}}
{{template "fromClaimedRows" .}};
