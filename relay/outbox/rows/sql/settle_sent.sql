-- Marks rows as published, only while they belong to this claim and its lease has not expired.
-- The token stays, so that a relay that lost the response recognises its own outcome.
/* relayfleet:settle_sent */
UPDATE {{.Table}} AS o
SET {{.StatusColumn}} = {{.Sent}}, {{.LeaseUntil}} = NULL, {{.SentTime}} = statement_timestamp()
    {{- if .SentIsFlag}},
    {{.SentAt}} = true
    {{- end}}
WHERE {{template "guard" .}}
  {{- template "andUnchanged" .}};
