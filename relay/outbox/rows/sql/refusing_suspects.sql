-- After a claim of suspected poison events has failed: the rows that it may have reached. Other
-- claims list their rows themselves, by a SELECT like this one in place of their UPDATE.
/* relayfleet:refusing_suspects */
WITH candidate AS MATERIALIZED (
    SELECT {{template "idAndPartitionKey" .}}
    FROM {{.Table}} AS o
    WHERE {{template "isSuspectedPoison" .}}
      AND o.{{.LeaseUntil}} <= statement_timestamp()
    ORDER BY o.{{.Counter}} DESC, o.{{.LeaseUntil}}{{template "tieBreaker" .}}
    LIMIT 2000
)
{{template "listCandidates" .}}
