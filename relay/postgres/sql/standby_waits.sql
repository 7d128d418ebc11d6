-- Reads which synchronous standbys the server wants, which are connected, and which commits have waited for them for long.
-- Without pg_read_all_stats a role sees the waits of its own sessions only, which include those of its fleet's relays.
/* relayfleet:standby_waits */
SELECT current_setting('synchronous_standby_names') AS wanted,
       ARRAY(SELECT COALESCE(r.application_name, '') FROM pg_stat_replication AS r) AS connected,
       COALESCE(array_agg(a.pid ORDER BY a.pid), '{}') AS waiting,
       COALESCE(array_agg(a.pid ORDER BY a.pid) FILTER (WHERE a.application_name LIKE 'relayfleet%'), '{}') AS waiting_relays
FROM pg_stat_activity AS a
WHERE a.wait_event_type = 'IPC' AND a.wait_event = 'SyncRep' AND a.datname = current_database()
  AND (a.query_start < statement_timestamp() - @patience_ms::int8 * interval '1 ms') IS NOT FALSE;
