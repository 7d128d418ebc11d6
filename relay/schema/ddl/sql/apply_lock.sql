-- Sent only by schema apply: lets one run at a time change the database. It does not wait in the
-- server, because CREATE INDEX CONCURRENTLY of the other run would wait for this statement's
-- snapshot.
/* relayfleet:apply_lock */
SELECT pg_try_advisory_lock(hashtextextended('relayfleet schema apply', 0)) AS locked;
