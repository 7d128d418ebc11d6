-- Counts the eligible and blocked rows further than backlog.sql does.
/* relayfleet:backlog_recount */
SELECT count(*) FROM (
    SELECT FROM {{.Table}} AS o
    WHERE {{template "isClaimable" .}}
    ORDER BY {{template "dueAt" .}}
    LIMIT {{.Limit}}
) AS counted;
