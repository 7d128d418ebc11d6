-- Part of the audit of progress: the first row that a claim could take. The scan starts at the
-- beginning while that is cheap, and otherwise where the previous one ended. After {{.BacklogCap}}
-- blocked rows it returns the last of them.
/* relayfleet:audit_head */
SELECT statement_timestamp() AS now, h.id, h.since, COALESCE(h.is_eligible, false) AS is_eligible, COALESCE(h.nth, 0) AS nth
FROM (SELECT) AS always
LEFT JOIN (
    SELECT d.* FROM (
        SELECT o.{{.ID}}::text AS id, {{template "dueAt" .}} AS since,
               true{{template "andFirstOfItsKey" .}} AS is_eligible,
               row_number() OVER (ORDER BY {{template "dueAt" .}}{{template "tieBreaker" .}} ROWS UNBOUNDED PRECEDING) AS nth
        FROM {{.Table}} AS o
        WHERE {{template "isClaimable" .}}
          AND {{template "dueAt" .}} >= @due_since::timestamptz
          {{- if not .InProgress}}
          AND o.{{.NextAttemptAt}} <= statement_timestamp()
          {{- end}}
    ) AS d
    WHERE d.is_eligible OR d.nth = {{.BacklogCap}}
    LIMIT 1
) AS h ON true;
