-- Ends a transaction.
/* relayfleet:commit */
COMMIT;
