-- Detects a standby when connecting. It is no SHOW, because Pgpool-II may send that to a standby,
-- while by default it keeps a SELECT that follows a comment on the primary.
/* relayfleet:session_read_only */
SELECT current_setting('transaction_read_only') AS read_only;
