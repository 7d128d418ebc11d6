-- Marks waiting rows as FAILED whose id or event id cannot be converted to UTF-8. No relay can
-- claim them.
/* relayfleet:unreadable_fail */
UPDATE {{.Table}} AS o
SET {{.NextAttemptAt}} = statement_timestamp(),
    {{- if .Attempts}}
    {{.Attempts}} = LEAST(COALESCE(o.{{.Attempts}}, 0), 32765) + 1,
    {{- end}}
    {{- if .LastError}}
    {{.LastError}} = left('{{.WhyUnreadable}}its id, event id or partition key cannot be converted to the encoding UTF-8', {{.ErrorLength}}),
    {{- end}}
    {{.FailedTime}} = statement_timestamp()
WHERE o.ctid = ANY (@tids::tid[]) AND {{template "rawIdentity" .}} = ANY (@identities::bytea[])
  AND (o.{{.FailedAt}} IS NULL AND o.{{.IsUnsent}}) IS TRUE;
