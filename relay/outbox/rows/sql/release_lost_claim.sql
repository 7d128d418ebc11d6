-- Releases the rows of a claim whose response was lost, and refunds their attempts. Their ids are
-- unknown, so they are found by the time at which their leases must end.
/* relayfleet:release_lost_claim */
UPDATE {{.Table}} AS o
SET
    {{- if .InProgress}}
    {{.StatusColumn}} = {{.Ready}},
    {{- end}}
    {{.LeaseUntil}} = NULL,
    {{- if .Attempts}}
    {{.Attempts}} = GREATEST(o.{{.Attempts}} - 1, 0),
    {{- end}}
    {{.ClaimToken}} = NULL
WHERE {{template "isQueued" .}}
  AND {{template "dueAt" .}} > (statement_timestamp() + @earliest::interval)
  AND {{template "dueAt" .}} <= (statement_timestamp() + @latest::interval)
  AND (o.{{.Status}}::text || '') = {{.Claimed}}
  AND o.{{.ClaimToken}} = @token::text::{{.TokenType}}
  AND o.{{.LeaseUntil}} > clock_timestamp();
