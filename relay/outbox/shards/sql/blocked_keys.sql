-- Returns those of the given keys that have a blocking row, each with the number of the first such
-- row. A delayed row blocks the later rows of its key, and so does a FAILED row if it halts the
-- key.
-- Most batches have no such key. The inner WHERE finds that out in one pass over each index, at
-- about half the cost of a lookup for each key.
/* relayfleet:blocked_keys */
SELECT b.key_hash, b.number FROM (
    SELECT k.key_hash, LEAST((
        SELECT o.{{.Order}}
        {{template "fromUnpublishedDelayedRows" .}} LIMIT 1), {{template "haltedAt" .}})::int8 AS number
    FROM {{template "givenKeys" .}}
    WHERE k.first < @unlisted_from::int8
       OR (SELECT true FROM {{.Table}} AS o
           WHERE {{template "isDelayed" .}}
             AND {{.KeyHash}} = ANY (@keys::int8[]) AND o.{{.Order}} >= @unlisted_from::int8 ORDER BY {{.KeyHash}} LIMIT 1)
       {{- if .Halt}}
       OR (SELECT true FROM {{.Table}} AS o
           WHERE {{template "isFailed" .}}
             AND {{.KeyHash}} = ANY (@keys::int8[]) AND o.{{.Order}} >= @unlisted_from::int8 ORDER BY {{.KeyHash}} LIMIT 1)
       {{- end}}
    OFFSET 0
) AS b
WHERE b.number IS NOT NULL;
