-- Makes rows wait again and writes the audit records, in one statement. Concurrent runs of a replay collide on the audit
-- table's key. The rows are due now, since an older time could be below the relays' low watermarks.
/* relayfleet:replay */
WITH replayed AS (
    UPDATE {{.Table}} AS o
    SET {{.StatusColumn}} = {{.Ready}}, {{.LeaseUntil}} = NULL,
        {{- if .Generation}}
        {{.Generation}} = COALESCE(o.{{.Generation}}, 0) + 1,{{end}}
        {{- if .ClaimToken}}
        {{.ClaimToken}} = NULL,{{end}}
        {{- if .Attempts}}
        {{.Attempts}} = 0,{{end}}
        {{- if .FailedAt}}
        {{.FailedAt}} = NULL,{{end}}
        {{- if .SentAt}}
        {{.SentAt}} = NULL,{{end}}
        {{.NextAttemptAt}} = statement_timestamp()
    WHERE o.{{.ID}} = ANY (@ids::{{.IDType}}[]){{template "andInPartitions" .}}
      AND (o.{{.Status}}::text || '') = {{if .Republish}}{{.Sent}}{{else}}{{.Failed}}{{end}}
      AND (o.{{.ReplayTime}} < @before::timestamptz) IS NOT FALSE
      AND {{template "isNotReplayed" .}}
    RETURNING o.{{.ID}} AS id, {{.PartitionText}} AS partition, COALESCE(o.{{.EventID}}::text, o.{{.ID}}::text) AS event, {{.ErrorText}} AS error
), recorded AS (
    INSERT INTO {{.AuditTable}} (replay, event, id, outbox, reason, requested_by, previous_error)
    SELECT @replay::bytea, d.event, d.id::text, {{.TableName}}::regclass, @reason::text, @requested_by::text, min(d.error)
    FROM replayed AS d
    GROUP BY d.event, d.id
)
SELECT d.id, d.partition FROM replayed AS d;
