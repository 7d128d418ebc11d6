-- Sent only by schema apply: limits the wait of the next statement for its lock.
/* relayfleet:apply_lock_timeout */
SET lock_timeout = {{.Milliseconds}};
