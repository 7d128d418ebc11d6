-- The states of a row. Each is the predicate of an index.
{{define "isQueued" -}}
o.{{.NextAttemptAt}} IS NULL AND o.{{.FailedAt}} IS NULL AND o.{{.IsUnsent}}{{template "andInFilter" .}}
{{- end}}

-- The row waits for a retry, or with the time 'infinity' for an earlier event of its key.
{{define "isDelayed" -}}
o.{{.NextAttemptAt}} IS NOT NULL AND o.{{.FailedAt}} IS NULL AND o.{{.IsUnsent}}{{template "andInFilter" .}}
{{- end}}

{{define "isFailed" -}}
o.{{.FailedAt}} IS NOT NULL AND o.{{.IsUnsent}}{{template "andInFilter" .}}
{{- end}}

{{define "isReplayable" -}}
{{if .Republish -}}
    o.{{.IsSent}}{{template "andInFilter" .}}
{{- else -}}
    {{template "isFailed" .}}
{{- end}}
{{- end}}

-- The due rows of shard s.shard. The shard is compared with ANY instead of =, so that only the
-- intended index has the order that the query asks for. With a row comparison as in
-- "fromQueuedRows", PostgreSQL 15 would read on to the end of the shard.
{{define "fromDueRows" -}}
FROM {{.Table}} AS o
        WHERE {{template "isDelayed" .}}
          AND {{.Shard}} = ANY (ARRAY[s.shard]) AND o.{{.NextAttemptAt}} BETWEEN {{template "dueFrom" .}} AND statement_timestamp()
        ORDER BY {{.Shard}}, o.{{.NextAttemptAt}}
{{- end}}

-- The queued rows of shard s.shard with numbers from s.first to s.last, except published ones that
-- could not be removed. With ordering mode Table, all rows are in shard 0. The others are left
-- out, because on the indexes of mode Key each of them would cost a scan of the whole backlog.
{{define "fromQueuedRows" -}}
FROM {{.Table}} AS o
        WHERE {{template "isQueued" .}}{{if .OrdersTable}} AND s.shard = 0{{end}}
          AND ({{.Shard}}, o.{{.Order}}) >= (s.shard, s.first)
          AND ({{.Shard}}, o.{{.Order}}) <= (s.shard, s.last)
          AND o.{{.Order}} <> ALL (@pending_removal::int8[])
        ORDER BY {{.Shard}}, o.{{.Order}}
{{- end}}

-- The delayed rows of key k.key_hash, which has none below the number k.first.
{{define "fromDelayedRows" -}}
FROM {{.Table}} AS o
        WHERE {{template "isDelayed" .}}
          AND {{.KeyHash}} BETWEEN k.key_hash AND k.key_hash AND o.{{.Order}} >= k.first
        ORDER BY {{.KeyHash}}, o.{{.Order}}
{{- end}}

{{define "fromFailedRows" -}}
FROM {{.Table}} AS o
        WHERE {{template "isFailed" .}}
          AND {{.KeyHash}} BETWEEN k.key_hash AND k.key_hash AND o.{{.Order}} >= k.first
        ORDER BY {{.KeyHash}}, o.{{.Order}}
{{- end}}

-- The number of the first FAILED row that halts key k.key_hash, or NULL.
{{define "haltedAt" -}}
{{if .Halt -}}
    (
        SELECT o.{{.Order}}
        {{template "fromFailedRows" .}} LIMIT 1)
{{- else -}}
    NULL::int8
{{- end}}
{{- end}}

-- The rows that wait behind number k.number of key k.key_hash.
{{define "rowsBehindK" -}}
SELECT FROM {{.Table}} AS o
        WHERE {{template "isDelayed" .}}
          AND {{.KeyHash}} BETWEEN k.key_hash AND k.key_hash AND o.{{.Order}} > k.number
        ORDER BY {{.KeyHash}}, o.{{.Order}}
{{- end}}

-- The predicate and the first column of the index in which replay_list.sql counts blocked rows.
{{define "mayBeBlocked"}}{{template "isDelayed" .}}{{end}}
{{define "orderingKey"}}{{.KeyHash}}{{end}}

{{define "isWaiting" -}}
({{template "isQueued" .}} OR {{template "isDelayed" .}})
{{- end}}

-- A claim writes nothing, so mark_failed.sql may change a row that is being published. See
-- "fromPublishedRows".
{{define "mayBeMarked"}}{{template "isWaiting" .}}{{end}}

{{define "failedColumns" -}}
{{.NextAttemptAt}} = statement_timestamp(), {{.FailedAt}} = statement_timestamp()
{{- end}}

-- What the backlog counts as eligible or blocked.
{{define "isEligibleOrBlocked" -}}
o.{{.FailedAt}} IS NULL AND o.{{.IsUnsent}}{{template "andInFilter" .}}
      AND ((o.{{.NextAttemptAt}} > statement_timestamp() AND o.{{.NextAttemptAt}} < 'infinity') IS NOT TRUE OR {{.IsPostponed}})
{{- end}}

-- The rows that a claim of the given shards may list, for unreadable_find.sql.
{{define "claimCandidates" -}}
SELECT q.* FROM unnest(@shards::int8[], @firsts::int8[], @lasts::int8[]) AS s (shard, first, last)
    CROSS JOIN LATERAL (
        SELECT o.ctid AS tid, {{template "rawIdentity" .}} AS bytes
        {{template "fromQueuedRows" .}} LIMIT @limit::int8) AS q
    UNION ALL
    SELECT o.ctid, {{template "rawIdentity" .}} FROM {{.Table}} AS o
    WHERE {{template "isDelayed" .}} AND {{.Shard}} = ANY (@shards::int8[])
{{- end}}
