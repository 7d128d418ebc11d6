#variable_conflict use_variable
DECLARE
    old_row record;
BEGIN
    -- Unpublished rows get negative numbers, the newest first, so that an interrupted run can go on
    -- below the lowest.
    FOR old_row IN
        SELECT u.*, (SELECT least(min(n.{{.Column}}), 0) FROM {{.Table}} AS n WHERE n.{{.Column}} > {{.HistoryNumber}})
                   - row_number() OVER (ORDER BY u.created DESC, u.age, u.command DESC, u.ctid DESC) AS number
        FROM (
            SELECT o.tableoid, o.ctid, o.{{.ID}} AS id,{{if .Partition}} o.{{.Partition}} AS partition,{{end}} {{if .Created}}o.{{.Created}}{{else}}0{{end}} AS created, age(o.xmin),
                   -- An UPDATE overwrites cmin even if it is rolled back.
                   CASE WHEN bool_and(o.xmax = '0') OVER (PARTITION BY age(o.xmin)) THEN o.cmin::text::bigint END AS command
            FROM {{.Table}} AS o
            WHERE o.{{.Column}} IS NULL OR (o.{{.Column}} = {{.HistoryNumber}} AND o.{{.NotPublished}})) AS u
        ORDER BY number DESC
    LOOP
        UPDATE {{.Table}} AS o SET {{.Column}} = old_row.number
        WHERE o.{{.ID}} = old_row.id{{if .Partition}} AND o.{{.Partition}} = old_row.partition{{end}} AND o.tableoid = old_row.tableoid;
        IF old_row.number % 1000 = 0 THEN
            COMMIT;
        END IF;
    END LOOP;
END
