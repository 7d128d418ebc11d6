#variable_conflict use_variable
DECLARE
    waiting record;
BEGIN
    LOCK TABLE {{.Table}} IN EXCLUSIVE MODE;
    EXECUTE format('ALTER SEQUENCE %s RESTART WITH %s', {{.Sequence}},
        (SELECT greatest(max(o.{{.Column}}), {{.Position}}) + 1 FROM {{.Table}} AS o));
    FOR waiting IN
        SELECT o.tableoid, o.ctid FROM {{.Table}} AS o WHERE {{.Unpublished}} ORDER BY o.{{.Created}}, o.{{.Column}}
    LOOP
        UPDATE {{.Table}} AS o SET {{.Column}} = {{.Next}} WHERE o.tableoid = waiting.tableoid AND o.ctid = waiting.ctid;
    END LOOP;
END
