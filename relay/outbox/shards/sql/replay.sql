-- Turns rows into retries that are due at once, and writes their audit records in the same
-- statement. Concurrent runs of one replay collide on the audit table's key, so no row is replayed
-- twice. IS TRUE hides the conditions from the planner, so that it can only use the primary key.
-- A republish has the statistics updated before it returns, because claims go by them; see
-- "republishedFrom".
/* relayfleet:replay */
WITH replayed AS (
    UPDATE {{.Table}} AS o
    SET {{.Attempts}} = 0, {{.FailedAt}} = NULL, {{.SentAt}} = {{.SentBlank}}, {{.NextAttemptAt}} = statement_timestamp()
    WHERE o.{{.ID}} = ANY (@ids::{{.IDType}}[])
      {{- template "andInPartitions" .}}
      AND ({{template "isReplayable" .}} AND o.{{.ReplayTime}} < @before::timestamptz) IS TRUE
      AND {{template "isNotReplayed" .}}
      {{- if .Republish}}
      AND (SELECT pg_stat_force_next_flush()) IS NOT NULL
      {{- end}}
    {{template "recordReplayed" .}};
