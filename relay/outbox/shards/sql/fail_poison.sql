-- Marks an event as FAILED that was alone in the last crash, unless a relay has taken a crash back
-- since the count was read. A relay that takes its crash back at this very moment waits for the
-- lock on the crash table's row, and then undoes the failure with unfail_poison.sql. So that it can
-- recognise the row, the due time is set to the time of the batch that crashed.
/* relayfleet:fail_poison */
WITH poison AS MATERIALIZED (
    SELECT c.*
    {{template "fromClaimedRows" .}}
), entry AS MATERIALIZED (
    SELECT c.crashes + c.sending::int4 AS crashes FROM {{.CrashTable}} AS c
    WHERE c.outbox = {{.TableName}}::regclass AND c.shard = @shard::int8 AND c.retries = @retries::bool
    FOR SHARE
)
UPDATE {{.Table}} AS o
SET {{.Attempts}} = LEAST(@attempts::int8, 32766), {{.NextAttemptAt}} = @crashed_at::timestamptz, {{.FailedAt}} = statement_timestamp(),
    {{.LastError}} = left('{{.WhyCrashedRelays}}, the last one while publishing this event alone; it may have been published', {{.ErrorLength}})
FROM poison AS c
WHERE {{template "hasPrimaryKeyOfC" .}}
  AND (SELECT crashes FROM entry) >= @crashes::int8;
