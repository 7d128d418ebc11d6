#variable_conflict use_variable
DECLARE
    reached bigint;
    since timestamptz;
    late record;
BEGIN
    LOCK TABLE /*table*/outbox IN EXCLUSIVE MODE;
    reached := /*position*/0;
    -- When the first row got a lower number than an older one that waits.
    SELECT min(o./*created*/created_at) INTO since FROM /*table*/outbox AS o
    WHERE /*unpublished*/true AND o./*column*/id <= reached AND o./*created*/created_at >= (
        SELECT min(o./*created*/created_at) FROM /*table*/outbox AS o WHERE /*unpublished*/true AND o./*column*/id > reached);
    -- Unlike setval, this is undone if the rest fails.
    EXECUTE format('ALTER SEQUENCE %s RESTART WITH %s', /*sequence*/outbox_id_seq,
        (SELECT greatest(max(o./*column*/id), reached) + 1 FROM /*table*/outbox AS o));
    -- High and low numbers are merged by time; each group keeps its own order.
    FOR late IN
        SELECT o.tableoid, o.ctid FROM /*table*/outbox AS o
        WHERE /*unpublished*/true AND o./*created*/created_at >= since
        ORDER BY max(o./*created*/created_at) OVER (PARTITION BY o./*column*/id > reached ORDER BY o./*column*/id), o./*column*/id <= reached, o./*column*/id
    LOOP
        UPDATE /*table*/outbox AS o SET /*column*/id = /*next*/DEFAULT WHERE o.tableoid = late.tableoid AND o.ctid = late.ctid;
    END LOOP;
END
