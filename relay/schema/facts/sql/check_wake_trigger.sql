-- Reads the state of the trigger relayfleet_wake, whether the role could create it, and what keeps
-- relays from using it; see wake_trigger. A missing table has oid 0. A stored trigger is
-- outdated if it calls a function of its own. with_lock_timeout lists the writers whose
-- sessions begin with a lock_timeout, by a setting of their role or of the database.
/* relayfleet:check_wake_trigger */
SELECT t.oid IS NOT NULL AS exists,
       COALESCE(t.tgenabled IN ('O', 'A'), false) AS enabled,
       COALESCE(t.tgenabled = 'O' AND starts_with(p.proname::text, 'relayfleet_wake_'), false) AS outdated,
       has_function_privilege('suppress_redundant_updates_trigger()', 'EXECUTE')
           AND COALESCE(has_table_privilege(c.oid, 'TRIGGER'), true) AS may_create,
       current_setting('max_prepared_transactions') <> '0' AS prepared_transactions,
       current_setting('synchronous_standby_names') <> '' AS synchronous_standby,
       pg_notification_queue_usage() >= 0.01 AS queue_fills_up,
       inet_client_addr() IS NULL AS unix_socket,
       ARRAY(SELECT DISTINCT CASE s.setrole WHEN 0 THEN 'all roles' ELSE 'role ' || s.setrole::regrole::text END
             FROM pg_db_role_setting AS s, unnest(s.setconfig) AS setting
             WHERE s.setdatabase IN (0, (SELECT d.oid FROM pg_database AS d WHERE d.datname = current_database()))
               AND setting ~ '^lock_timeout=.*[1-9]'
               AND (s.setrole = 0 OR EXISTS (
                   SELECT FROM pg_roles AS r
                   WHERE pg_has_role(s.setrole, r.oid, 'MEMBER') AND has_any_column_privilege(r.oid, c.oid, 'INSERT')))
             ORDER BY 1) AS with_lock_timeout
FROM (SELECT) AS one
LEFT JOIN pg_class AS c ON c.oid = @table_oid::oid
LEFT JOIN pg_trigger AS t ON t.tgrelid = c.oid AND t.tgname = 'relayfleet_wake'
LEFT JOIN pg_proc AS p ON p.oid = t.tgfoid;
