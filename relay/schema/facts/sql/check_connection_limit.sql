-- Sent only by schema check: how many connections role and database allow, or no row if they set no
-- limit.
/* relayfleet:check_connection_limit */
SELECT LEAST(NULLIF(r.rolconnlimit, -1), NULLIF(d.datconnlimit, -1)) AS allowed
FROM pg_roles AS r, pg_database AS d
WHERE r.rolname = SESSION_USER AND d.datname = current_database()
  AND NOT r.rolsuper AND GREATEST(r.rolconnlimit, d.datconnlimit) >= 0;
