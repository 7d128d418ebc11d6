-- The time zone that the application's sessions probably have. This session's own is UTC, which
-- hides the server's; initdb gives log_timezone the same value.
/* relayfleet:suggest_zone */
SELECT COALESCE(
    (SELECT split_part(setting, '=', 2)
     FROM pg_db_role_setting AS s, unnest(s.setconfig) AS setting
     WHERE setting ILIKE 'timezone=%' AND s.setrole = 0
       AND s.setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
     ORDER BY s.setdatabase DESC
     LIMIT 1),
    current_setting('log_timezone')) AS zone;
