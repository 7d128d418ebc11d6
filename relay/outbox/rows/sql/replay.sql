-- Makes rows wait again and writes the audit records, in one statement. Concurrent runs of a replay
-- collide on the audit table's key. The rows are due now, since an older time could be below the
-- relays' low watermarks.
/* relayfleet:replay */
WITH replayed AS (
    UPDATE {{.Table}} AS o
    SET {{.StatusColumn}} = {{.Ready}}, {{.LeaseUntil}} = NULL,
        {{- if .Generation}}
        {{.Generation}} = COALESCE(o.{{.Generation}}, 0) + 1,
        {{- end}}
        {{- if .ClaimToken}}
        {{.ClaimToken}} = NULL,
        {{- end}}
        {{- if .Attempts}}
        {{.Attempts}} = 0,
        {{- end}}
        {{- if .FailedAt}}
        {{.FailedAt}} = NULL,
        {{- end}}
        {{- if .SentAt}}
        {{.SentAt}} = {{.SentBlank}},
        {{- end}}
        {{.NextAttemptAt}} = statement_timestamp()
    WHERE o.{{.ID}} = ANY (@ids::{{.IDType}}[])
      {{- template "andInPartitions" .}}
      {{- if .Republish}}
      AND (o.{{.Status}}::text || '') = {{.Sent}}
      {{- else}}
      AND (o.{{.Status}}::text || '') = {{.Failed}}
      {{- end}}
      AND (o.{{.ReplayTime}} < @before::timestamptz) IS NOT FALSE
      AND {{template "isNotReplayed" .}}
    {{template "recordReplayed" .}};
