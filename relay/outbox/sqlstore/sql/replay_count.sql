-- Counts the rows that a replay has left, up to a limit.
/* relayfleet:replay_count */
SELECT count(*)
FROM (
    SELECT FROM {{.Table}} AS o
    WHERE {{template "matchesReplay" .}}
      {{- if .ByNumber}}
      AND o.{{.Order}} = @number::int8
      {{- end}}
      AND {{template "isNotReplayed" .}}
    LIMIT @limit::int8
) AS remaining;
