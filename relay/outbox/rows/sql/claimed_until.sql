-- Reads when the last lease of a claim with another configuration expires. A token begins with the
-- config hash of its relay. Without a token column, the relay decides whether all claims count or
-- none does. The search ends an hour ahead, since no lease is longer.
/* relayfleet:claimed_until */
SELECT statement_timestamp() AS now, GREATEST((
    SELECT max(o.{{.LeaseTime}})
    FROM {{.Table}} AS o
    WHERE {{template "isQueued" .}}
      AND {{template "dueAt" .}} > statement_timestamp()
      AND {{template "dueAt" .}} <= (statement_timestamp() + '1 hour'::interval)
      AND {{template "isClaimed" .}}
      {{- if .ClaimToken}}
      AND left({{.TokenText}}, 8) IS DISTINCT FROM @config_hash::text
      {{- else}}
      AND @count_all::bool
      {{- end}}
), (
    SELECT max(o.{{.LeaseTime}})
    FROM {{.Table}} AS o
    WHERE {{template "isSuspectedPoison" .}}
      AND o.{{.LeaseUntil}} > statement_timestamp()
      AND o.{{.LeaseUntil}} <= (statement_timestamp() + '1 hour'::interval)
      {{- if .ClaimToken}}
      AND left({{.TokenText}}, 8) IS DISTINCT FROM @config_hash::text
      {{- else}}
      AND @count_all::bool
      {{- end}}
)) AS until;
