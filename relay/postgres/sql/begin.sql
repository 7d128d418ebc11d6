-- Starts a transaction, whatever the defaults of the role are.
/* relayfleet:begin */
BEGIN ISOLATION LEVEL READ COMMITTED READ WRITE;
