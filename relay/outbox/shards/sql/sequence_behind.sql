-- Whether an unpublished row has a number above the sequence's position, so that new events of its key would overtake it.
-- The searches for delayed and FAILED rows can read a whole index.{{if .OrderIsUnique}} One lookup in the primary key usually spares them.{{end}}
/* relayfleet:sequence_behind */
SELECT {{if .OrderIsUnique}}(
    SELECT o.{{.Order}} FROM {{.Table}} AS o
    WHERE o.{{.Order}} > {{template "sequencePosition" .}}
    ORDER BY o.{{.Order}} LIMIT 1
) IS NOT NULL AND {{end}}(EXISTS (
    SELECT FROM generate_series(0::int8, {{.LastShard}}) AS n (shard) CROSS JOIN LATERAL (
        SELECT FROM {{.Table}} AS o
        WHERE {{template "isQueued" .}}
          AND {{.Shard}} = n.shard AND o.{{.Order}} > {{template "sequencePosition" .}}
        LIMIT 1) AS r
) OR EXISTS (
    SELECT FROM {{.Table}} AS o
    WHERE {{template "isDelayed" .}} AND o.{{.Order}} > {{template "sequencePosition" .}}
){{if .Halt}} OR EXISTS (
    SELECT FROM {{.Table}} AS o
    WHERE {{template "isFailed" .}} AND o.{{.Order}} > {{template "sequencePosition" .}}
){{end}});
