#variable_conflict use_variable
DECLARE
    last_number bigint;
    since timestamptz;
    late record;
BEGIN
    LOCK TABLE {{.Table}} IN EXCLUSIVE MODE;
    last_number := {{.Position}};
    -- When the first row got a lower number than an older one that waits.
    SELECT min(o.{{.Created}}) INTO since FROM {{.Table}} AS o
    WHERE {{.Unpublished}} AND o.{{.Column}} <= last_number AND o.{{.Created}} >= (
        SELECT min(o.{{.Created}}) FROM {{.Table}} AS o WHERE {{.Unpublished}} AND o.{{.Column}} > last_number);
    -- Unlike setval, this is undone if the rest fails.
    EXECUTE format('ALTER SEQUENCE %s RESTART WITH %s', {{.Sequence}},
        (SELECT greatest(max(o.{{.Column}}), last_number) + 1 FROM {{.Table}} AS o));
    -- High and low numbers are merged by time; each group keeps its own order.
    FOR late IN
        SELECT o.tableoid, o.ctid FROM {{.Table}} AS o
        WHERE {{.Unpublished}} AND o.{{.Created}} >= since
        ORDER BY max(o.{{.Created}}) OVER (PARTITION BY o.{{.Column}} > last_number ORDER BY o.{{.Column}}), o.{{.Column}} <= last_number, o.{{.Column}}
    LOOP
        UPDATE {{.Table}} AS o SET {{.Column}} = {{.Next}} WHERE o.tableoid = late.tableoid AND o.ctid = late.ctid;
    END LOOP;
END
