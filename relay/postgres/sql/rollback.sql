-- Ends a transaction that failed or has nothing to keep.
/* relayfleet:rollback */
ROLLBACK;
