-- Releases rows that were never sent, and refunds their attempts. A stopping relay makes them due
-- now, since other relays' low watermarks would skip an older time. In an outage they keep their
-- due time, and so their age.
/* relayfleet:release */
UPDATE {{.Table}} AS o
SET
    {{- if .InProgress}}
    {{.StatusColumn}} = {{.Ready}},
    {{- end}}
    {{.LeaseUntil}} = NULL,
    {{- if .ClaimToken}}
    {{.ClaimToken}} = NULL,
    {{- end}}
    {{- if .Attempts}}
    {{.Attempts}} = GREATEST(o.{{.Attempts}} - 1, 0),
    {{- end}}
    {{.NextAttemptAt}} = CASE WHEN @due_now::bool THEN statement_timestamp() ELSE o.{{.NextAttemptAt}} END
WHERE {{template "guard" .}};
