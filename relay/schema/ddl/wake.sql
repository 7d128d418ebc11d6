-- Wakes a relay that waits for rows, and notifies nothing while relays are busy. Without it, relays
-- poll. Commits that notify wait for each other, so it is silent for a writer with a lock_timeout
-- and beside a synchronous standby. The condition does the work and is never true, so the built-in
-- function never runs, and a dump of this table alone restores. Roles that insert need EXECUTE on
-- the four functions of the condition, which PUBLIC has by default.
CREATE OR REPLACE TRIGGER relayfleet_wake AFTER INSERT ON {{.Table}} FOR EACH STATEMENT
    WHEN (CASE WHEN pg_catalog.current_setting('max_prepared_transactions') <> '0' THEN false
               WHEN pg_catalog.pg_try_advisory_xact_lock_shared(1919249505, {{.TableName}}::regclass::oid::int4) THEN false
               WHEN pg_catalog.current_setting('lock_timeout') = '0' AND pg_catalog.current_setting('synchronous_standby_names') = ''
               THEN pg_catalog.pg_notify(pg_catalog.concat('relayfleet_', {{.TableName}}::regclass::oid), '') IS NULL
               ELSE false END)
    EXECUTE FUNCTION pg_catalog.suppress_redundant_updates_trigger();
