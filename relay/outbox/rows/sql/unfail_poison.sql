-- Follows take_back.sql. It replays the event if fail_poison.sql has marked it FAILED for that very
-- claim.
/* relayfleet:unfail_poison */
UPDATE {{.Table}} AS o
SET {{.StatusColumn}} = {{.Ready}}, {{.ClaimToken}} = NULL, {{.Attempts}} = 0,
    {{- if .Generation}}
    {{.Generation}} = o.{{.Generation}} + 1,
    {{- end}}
    {{- if .FailedAt}}
    {{.FailedAt}} = NULL,
    {{- end}}
    {{- if .LastError}}
    {{.LastError}} = NULL,
    {{- end}}
    {{.NextAttemptAt}} = statement_timestamp()
WHERE {{template "isFailed" .}}
  AND o.{{.FailedTime}} >= statement_timestamp() - @age::interval
  AND o.{{.ClaimToken}} = @isolated_token::text::{{.TokenType}};
