-- Lists the errors of the oldest FAILED rows. They are escaped, so that they can be read whatever
-- bytes they hold.
-- While the index of FAILED rows is full of dead rows, the statement finds the rows through the
-- positions of their keys instead, as backlog.sql does.
/* relayfleet:backlog_failures */
WITH oldest AS (
    (SELECT {{.ErrorText}} AS error, o.{{.FailedAt}} AS failed_at, o.{{.Order}} AS number
     FROM {{.Table}} AS o WHERE @listed_keys::int8[] IS NULL AND {{template "isFailed" .}}
     ORDER BY o.{{.FailedAt}}, o.{{.Order}} LIMIT {{.ExplainedFailures}})
    UNION ALL
    (SELECT f.* FROM {{template "listedKeys" .}} CROSS JOIN LATERAL (
        SELECT {{.ErrorText}}, o.{{.FailedAt}}, o.{{.Order}}
        {{template "fromFailedRows" .}} LIMIT {{.BacklogCap}}) AS f
     LIMIT {{.BacklogCap}})
    UNION ALL
    (SELECT f.* FROM unnest(@skipped_keys::int8[], @skipped_numbers::int8[]) AS k (key_hash, first) CROSS JOIN LATERAL (
        SELECT {{.ErrorText}}, o.{{.FailedAt}}, o.{{.Order}} FROM {{.Table}} AS o
        WHERE {{template "isFailed" .}}
          AND {{.KeyHash}} BETWEEN k.key_hash AND k.key_hash AND o.{{.Order}} BETWEEN k.first AND k.first
        ORDER BY {{.KeyHash}}, o.{{.Order}} LIMIT 1) AS f
     LIMIT {{.BacklogCap}})
    ORDER BY failed_at, number LIMIT {{.ExplainedFailures}}
)
SELECT encode(convert_to(left(COALESCE(error, ''), {{.ErrorLength}}), getdatabaseencoding()), 'escape') AS error FROM oldest;
