-- Where scans of delayed and FAILED rows start; see package cursor. Without a position, an argument is NULL.
{{define "dueFrom" -}}
COALESCE((@due_from::timestamptz[])[s.shard + 1], '-infinity')
{{- end}}

{{define "listedKeys" -}}
unnest(@listed_keys::int8[], @listed_firsts::int8[]) AS k (key_hash, first)
{{- end}}

-- The keys of the rows in "due", each with the number from which to read it. A due row may itself be below that position.
{{define "keysOfDueRows" -}}
SELECT key_hash, LEAST(min(number), @unlisted_from::int8, (@listed_firsts::int8[])[array_position(@listed_keys::int8[], key_hash)]) AS first
    FROM due GROUP BY key_hash
{{- end}}

-- The delayed, the blocked and the FAILED rows of the whole table: from an index, or key by key if the keys are listed.
{{define "allDelayedRows" -}}
SELECT o.{{.NextAttemptAt}} AS due, {{.CreatedOrNull}} AS created, o.{{.Order}}::int8 AS number, {{.IsPostponed}} AS is_postponed
    FROM {{.Table}} AS o WHERE @listed_keys::int8[] IS NULL AND {{template "isDelayed" .}}
    UNION ALL
    SELECT d.* FROM {{template "listedKeys" .}} CROSS JOIN LATERAL (
        SELECT o.{{.NextAttemptAt}}, {{.CreatedOrNull}}, o.{{.Order}}::int8, {{.IsPostponed}}
        {{template "fromDelayedRows" .}}) AS d
{{- end}}

{{define "allBlockedRows" -}}
SELECT {{.KeyHash}} AS key_hash, -9223372036854775807 - 1 AS first
    FROM {{.Table}} AS o
    WHERE @listed_keys::int8[] IS NULL AND {{template "isDelayed" .}}
      AND {{.Shard}} = ANY (ARRAY(SELECT generate_series(0::int8, {{.LastShard}}))) AND o.{{.NextAttemptAt}} = 'infinity'
    UNION ALL
    SELECT k.* FROM {{template "listedKeys" .}} CROSS JOIN LATERAL (
        SELECT o.{{.NextAttemptAt}} AS due
        {{template "fromDelayedRows" .}} OFFSET 0) AS d
    WHERE d.due = 'infinity'
{{- end}}

{{define "allFailedRows" -}}
SELECT FROM {{.Table}} AS o WHERE @listed_keys::int8[] IS NULL AND {{template "isFailed" .}}
    UNION ALL
    SELECT FROM {{template "listedKeys" .}} CROSS JOIN LATERAL (
        SELECT
        {{template "fromFailedRows" .}}) AS f
{{- end}}
