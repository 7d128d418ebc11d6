-- Lets one relay at a time read and take the ownership locks.
/* relayfleet:ownership_mutex */
SELECT pg_advisory_xact_lock(@key::int4, 0);
