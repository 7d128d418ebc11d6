-- Removes published rows that have not changed since the claim. settle_delete.sql and settle_mark.sql handle the others.
/* relayfleet:settle_sent */
{{if .KeepsRows}}UPDATE {{.Table}} AS o SET {{.SentAt}} = statement_timestamp()
FROM {{template "unchangedRows" .}}{{else}}DELETE FROM {{.Table}} AS o
USING {{template "unchangedRows" .}}
  AND NOT {{template "isReferenced" .}}{{end}};
