-- Returns the time of publication at which retention.sql starts to scan: that of the oldest expired
-- row from @sent_from on, or a minute before the retention window if there is none. work and
-- dead_rows tell the relay whether dead rows make this scan expensive.
/* relayfleet:retention_start */
WITH before AS MATERIALIZED (
    SELECT {{template "indexWork" .}} AS work
), found AS MATERIALIZED (
    SELECT before.work, (
        SELECT o.{{.SentTime}}::timestamptz FROM {{.Table}} AS o
        WHERE o.{{.SentTime}} >= GREATEST(@sent_from::timestamptz, {{.EarliestSentTime}})
          AND o.{{.SentTime}} < (statement_timestamp() - @window::interval) AND o.{{.IsSent}}{{template "andInFilter" .}}
        ORDER BY o.{{.SentTime}} LIMIT 1) AS oldest
    FROM before
)
SELECT COALESCE(found.oldest, statement_timestamp() - @window::interval - interval '1 min') AS sent_from,
       {{template "indexWork" .}} - found.work AS work, {{template "deadRows" .}} AS dead_rows
FROM found;
