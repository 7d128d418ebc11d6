-- Whether an unpublished row has a number above the sequence's position, so that new events of its
-- key would overtake it.
-- The searches for delayed and FAILED rows can read a whole index.
{{- if .OrderIsUnique}}
-- One lookup in the primary key usually shows that they are not needed.
{{- else}}
-- While those indexes hold many dead rows, a relay looks up its listed keys instead.
{{- end}}
/* relayfleet:sequence_behind */
{{$byKey := not (or .OrderIsUnique .WithoutListing) -}}
SELECT
{{- if .OrderIsUnique}}
(
    SELECT o.{{.Order}} FROM {{.Table}} AS o
    WHERE o.{{.Order}} > {{template "sequencePosition" .}}
    ORDER BY o.{{.Order}} LIMIT 1
) IS NOT NULL AND
{{- end}}
(EXISTS (
    SELECT FROM generate_series(0::int8, {{.LastShard}}) AS n (shard) CROSS JOIN LATERAL (
        SELECT FROM {{.Table}} AS o
        WHERE {{template "isQueued" .}}
          AND {{.Shard}} = n.shard AND o.{{.Order}} > {{template "sequencePosition" .}}
        LIMIT 1) AS r
) OR
{{- if $byKey}}
CASE WHEN @listed_keys::int8[] IS NOT NULL THEN EXISTS (
    SELECT FROM (SELECT unnest(@listed_keys::int8[]), {{template "sequencePosition" .}}) AS k (key_hash, first)
    CROSS JOIN LATERAL (
        (SELECT o.{{.Order}} AS number
        {{template "fromDelayedRows" .}} LIMIT 2)
        {{- if .Halt}}
        UNION ALL
        (SELECT o.{{.Order}}
        {{template "fromFailedRows" .}} LIMIT 2)
        {{- end}}) AS r
    WHERE r.number > k.first
) ELSE
{{- end}}
EXISTS (
    SELECT FROM {{.Table}} AS o
    WHERE {{template "isDelayed" .}} AND o.{{.Order}} > {{template "sequencePosition" .}}
)
{{- if .Halt}}
OR EXISTS (
    SELECT FROM {{.Table}} AS o
    WHERE {{template "isFailed" .}} AND o.{{.Order}} > {{template "sequencePosition" .}}
)
{{- end}}
{{- if $byKey}}
END
{{- end}});
