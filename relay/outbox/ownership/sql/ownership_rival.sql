-- Shows the table's owner that another fleet waits, until the session ends.
/* relayfleet:ownership_rival */
SELECT pg_try_advisory_lock_shared(@key::int4, @fleet::int4) AS acquired;
