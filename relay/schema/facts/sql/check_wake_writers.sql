-- Lists the functions of the trigger relayfleet_wake that a writer may not execute, with the quoted
-- roles. A writer may insert into the table, or write to it through a view or a rule. The writers
-- of a missing table (oid 0) are unknown, so PUBLIC stands for them.
/* relayfleet:check_wake_writers */
WITH RECURSIVE entrances AS (
    SELECT @table_oid::oid AS oid, '3'::"char" AS command
    UNION
    SELECT w.ev_class, CASE w.ev_type WHEN '1' THEN e.command ELSE w.ev_type END
    FROM entrances AS e
    JOIN pg_depend AS d ON d.refclassid = 'pg_class'::regclass AND d.refobjid = e.oid AND d.classid = 'pg_rewrite'::regclass
    JOIN pg_rewrite AS w ON w.oid = d.objid AND w.ev_class <> e.oid
), writers AS (
    SELECT r.rolname AS name, quote_ident(r.rolname) AS quoted
    FROM pg_roles AS r
    WHERE NOT starts_with(r.rolname::text, 'pg_') AND EXISTS (
        SELECT FROM entrances AS e
        WHERE CASE e.command WHEN '2' THEN has_any_column_privilege(r.oid, e.oid, 'UPDATE')
                             WHEN '3' THEN has_any_column_privilege(r.oid, e.oid, 'INSERT')
                             ELSE has_table_privilege(r.oid, e.oid, 'DELETE') END)
    UNION ALL
    SELECT 'public', 'PUBLIC' WHERE @table_oid::oid = 0
)
SELECT f.function,
       ARRAY(SELECT w.quoted FROM writers AS w WHERE NOT has_function_privilege(w.name, f.function, 'EXECUTE') ORDER BY 1) AS roles
FROM unnest(ARRAY['pg_try_advisory_xact_lock_shared(integer, integer)', 'pg_notify(text, text)',
                  'current_setting(text)', 'concat("any")']) AS f(function)
WHERE NOT has_function_privilege('public', f.function, 'EXECUTE');
