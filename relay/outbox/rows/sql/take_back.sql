-- Records that a relay has survived its claim of a single suspected poison event. If the row still
-- has that claim, it gets an ordinary token, which fail_poison.sql ignores. If the lease has
-- expired, the generation rises too, so the change counts as a new claim that has already expired,
-- and not as a write of the old one.
/* relayfleet:take_back */
UPDATE {{.Table}} AS o
SET
    {{- if .Generation}}
    {{.Generation}} = o.{{.Generation}} + (o.{{.LeaseUntil}} <= statement_timestamp())::int4,
    {{- end}}
    {{.ClaimToken}} = @token::text::{{.TokenType}}
WHERE {{template "isSuspectedPoison" .}}
  AND o.{{.ClaimToken}} = @isolated_token::text::{{.TokenType}};
