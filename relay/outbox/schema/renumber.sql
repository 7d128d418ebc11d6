#variable_conflict use_variable
DECLARE
    reached bigint;
    late record;
BEGIN
    LOCK TABLE /*table*/outbox IN EXCLUSIVE MODE;
    reached := /*position*/0;
    PERFORM setval(/*sequence*/outbox_id_seq, max(o./*column*/id)) FROM /*table*/outbox AS o HAVING max(o./*column*/id) > reached;
    IF NOT FOUND THEN RETURN; END IF;
    FOR late IN
        SELECT o.tableoid, o.ctid FROM /*table*/outbox AS o
        WHERE /*late*/true
        ORDER BY o./*column*/id
    LOOP
        UPDATE /*table*/outbox AS o SET /*column*/id = /*next*/DEFAULT WHERE o.tableoid = late.tableoid AND o.ctid = late.ctid;
    END LOOP;
END
