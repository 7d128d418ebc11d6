-- Like release_lost_claim.sql, for rows claimed for the second time or more, which have their own
-- index.
/* relayfleet:release_lost_poison_claim */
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
WHERE {{template "isSuspectedPoison" .}}
  AND o.{{.LeaseUntil}} > (statement_timestamp() + @earliest::interval)
  AND o.{{.LeaseUntil}} <= (statement_timestamp() + @latest::interval)
  AND o.{{.ClaimToken}} = @token::text::{{.TokenType}}
  AND o.{{.LeaseUntil}} > clock_timestamp();
