-- Runs one of the relay's statements in a transaction that is rolled back. It addresses no row of
-- the outbox.
/* relayfleet:check_trial */
{{.Statement}}
