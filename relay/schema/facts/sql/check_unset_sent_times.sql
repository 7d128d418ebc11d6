-- With claims by shard: searches the newest rows for the zero time of a mapper, such as the year 1,
-- in place of NULL. Where the sequence's position is known, it passes at most 1,000 ids, however
-- many rows are dead.
/* relayfleet:check_unset_sent_times */
SELECT EXISTS (
    SELECT FROM (
        {{- if .Position}}
        SELECT * FROM {{.WholeTable}}
        WHERE {{.Column}} BETWEEN {{.Position}} - 999 AND {{.Position}}
        {{- else}}
        SELECT * FROM {{.Table}}
        {{- end}}
        ORDER BY {{.Column}} DESC LIMIT 100) AS newest
    WHERE {{.Condition}}
) AS found;
