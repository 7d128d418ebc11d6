-- Marks suspected poison events as FAILED that have used up their attempts and were alone in their
-- last, expired claim. The token of such a claim is a UUID of version 8. A lease that expired in a
-- database outage proves nothing.
/* relayfleet:fail_poison */
WITH candidate AS MATERIALIZED (
    SELECT {{template "idAndPartitionKey" .}}
    FROM {{.Table}} AS o
    WHERE {{template "isSuspectedPoison" .}}
      AND o.{{.Counter}} >= @max_attempts::int8
      AND o.{{.LeaseUntil}} <= statement_timestamp()
      AND ({{template "expiredInOutage" .}}) IS NOT TRUE
      AND substr(o.{{.ClaimToken}}::text, 15, 1) = '8'
    LIMIT {{.Limit}}
    FOR UPDATE SKIP LOCKED
)
UPDATE {{.Table}} AS o
SET {{.StatusColumn}} = {{.Failed}}, {{.LeaseUntil}} = NULL,
    {{- if .LastError}}
    {{.LastError}} = left('{{.WhyCrashedRelays}} or recorded no outcome, the last one while publishing this event alone; it may have been published', {{.ErrorLength}}),
    {{- end}}
    {{.FailedTime}} = statement_timestamp()
FROM candidate AS c
WHERE o.{{.ID}} = c.id
  {{- if .PartitionKey}}
  AND o.{{.PartitionKey}} = c.partition_key
  {{- end}}
RETURNING o.{{.ID}}::text AS id, COALESCE(o.{{.EventID}}::text, '') AS event_id, {{.CounterOrZero}} AS attempts;
