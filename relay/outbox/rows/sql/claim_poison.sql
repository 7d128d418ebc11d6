-- Claims suspected poison events: rows whose lease has expired after two or more attempts. The
-- batch halves with each attempt, so an event that crashes relays is soon alone. A claim of one row
-- gets the isolated token; see fail_poison.sql.
/* relayfleet:claim_poison */
WITH head AS MATERIALIZED (
    SELECT o.{{.Counter}} AS attempts
    FROM {{.Table}} AS o
    WHERE {{template "isSuspectedPoison" .}}
      AND o.{{.LeaseUntil}} <= statement_timestamp()
      {{- template "andFirstOfItsKey" .}}
    ORDER BY o.{{.Counter}} DESC, o.{{.LeaseUntil}}{{template "tieBreaker" .}}
    LIMIT 1
), candidate AS MATERIALIZED (
    SELECT {{template "idAndPartitionKey" .}}, o.{{.LeaseTime}} AS due
    FROM {{.Table}} AS o
    WHERE {{template "isSuspectedPoison" .}}
      AND o.{{.Counter}} = (SELECT attempts FROM head)
      AND o.{{.LeaseUntil}} <= statement_timestamp()
      {{- template "andFirstOfItsKey" .}}
    ORDER BY o.{{.LeaseUntil}}{{template "tieBreaker" .}}
    LIMIT (SELECT CASE WHEN attempts >= @max_attempts::int8 THEN 1
                       ELSE GREATEST({{.Limit}} >> LEAST(attempts - 1, 30)::int4, 1) END
           FROM head)
    FOR UPDATE SKIP LOCKED
)
UPDATE {{.Table}} AS o
SET
    {{- if .Generation}}
    {{.Generation}} = COALESCE(o.{{.Generation}}, 0) + 1,
    {{- end}}
    {{- if .Attempts}}
    {{.Attempts}} = LEAST(COALESCE(o.{{.Attempts}}, 0), 32766)
        + (CASE WHEN {{template "expiredInOutage" .}} THEN 0 ELSE 1 END),
    {{- end}}
    {{- if .ClaimToken}}
    {{.ClaimToken}} = (CASE WHEN (SELECT count(*) FROM candidate) = 1
        THEN @isolated_token::text ELSE @token::text END)::{{.TokenType}},
    {{- end}}
    {{.LeaseUntil}} = statement_timestamp() + @lease::interval
FROM candidate AS c
WHERE o.{{.ID}} = c.id
  {{- if .PartitionKey}}
  AND o.{{.PartitionKey}} = c.partition_key
  {{- end}}
RETURNING {{template "claimResult" .}},
          (SELECT min(w.due) FROM candidate AS w) AS watermark,
          true AS reclaimed;
