-- Reads which synchronous standbys the server wants, which are connected, and which commits have
-- waited for them for long. Only a WAL sender can confirm a commit. pg_stat_replication leaves out
-- one that has no session, such as Neon's walproposer, so this reads the function behind that view.
-- It does so only if a standby is configured, because Aurora refuses related functions.
-- No commit waits on a server that is in recovery or allows no senders. Without pg_read_all_stats a
-- role sees the waits of its own sessions only, which include those of its fleet's relays.
/* relayfleet:standby_waits */
SELECT CASE WHEN pg_is_in_recovery() OR current_setting('max_wal_senders') = '0' THEN ''
            ELSE current_setting('synchronous_standby_names') END AS wanted,
       CASE WHEN current_setting('synchronous_standby_names') = '' THEN '{}'
            ELSE ARRAY(SELECT (SELECT s.application_name FROM pg_stat_activity AS s WHERE s.pid = w.pid)
                       FROM pg_stat_get_wal_senders() AS w) END AS connected,
       COALESCE(array_agg(a.pid ORDER BY a.pid), '{}') AS waiting,
       COALESCE(array_agg(a.pid ORDER BY a.pid) FILTER (WHERE a.application_name LIKE 'relayfleet%'), '{}') AS waiting_relays
FROM pg_stat_activity AS a
WHERE a.wait_event_type = 'IPC' AND a.wait_event = 'SyncRep' AND a.datname = current_database()
  AND (a.query_start < statement_timestamp() - @patience_ms::int8 * interval '1 ms') IS NOT FALSE;
