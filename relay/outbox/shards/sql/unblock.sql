-- Makes the first blocked row of each key due if nothing blocks it any more. claim_retries.sql then
-- lists the key's other blocked rows together with that one.
-- Without ordering by key, claim_retries.sql lists only due rows. So the rows that an earlier
-- configuration with ordering has blocked must all be made due here, a batch at a time.
/* relayfleet:unblock */
WITH heads AS MATERIALIZED (
    SELECT h.id, h.partition, k.key_hash
    FROM {{template "givenKeys" .}}
    CROSS JOIN LATERAL (
        SELECT o.{{.ID}} AS id, {{.PartitionText}} AS partition, o.{{.Order}} AS number, o.{{.NextAttemptAt}} AS due
        {{template "fromUnpublishedDelayedRows" .}}
        {{- if .ByKey}}
        LIMIT 1
        {{- else}}
        LIMIT 500
        {{- end}}
    ) AS h
    WHERE h.due = 'infinity' AND (h.number > {{template "haltedAt" .}}) IS NOT TRUE
    {{- if not .ByKey}}
    LIMIT 1000
    {{- end}}
), locked AS MATERIALIZED (
    SELECT c.* FROM heads AS c JOIN {{.Table}} AS o ON {{template "hasPrimaryKeyOfC" .}}
    FOR NO KEY UPDATE OF o SKIP LOCKED
)
UPDATE {{.Table}} AS o SET {{.NextAttemptAt}} = statement_timestamp()
FROM locked AS c
WHERE {{template "hasPrimaryKeyOfC" .}}
RETURNING c.key_hash;
