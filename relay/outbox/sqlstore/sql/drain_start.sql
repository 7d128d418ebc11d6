-- Marks the start of a drain: no row that is committed by now has a higher number, or a version
-- from a later transaction. OFFSET 0 keeps the planner on the indexes of unpublished rows.
/* relayfleet:drain_start */
SELECT statement_timestamp() AS time, pg_snapshot_xmax(pg_current_snapshot())::xid AS next_transaction,
       {{- if not .OrderIsInteger}}
       NULL::int8 AS highest;
       {{- else if .OrderIsPrimaryKey}}
       (SELECT max(o.{{.Order}})::int8 FROM {{.Table}} AS o) AS highest;
       {{- else}}
       (SELECT max(u.number)::int8 FROM (
           SELECT o.{{.Order}} AS number FROM {{.Table}} AS o WHERE {{template "isQueued" .}}
           UNION ALL
           SELECT o.{{.Order}} FROM {{.Table}} AS o
           {{- if .ByShard}}
           WHERE {{template "isDelayed" .}}
           {{- else}}
           WHERE {{template "isSuspectedPoison" .}}
           {{- end}}
           OFFSET 0) AS u) AS highest;
       {{- end}}
