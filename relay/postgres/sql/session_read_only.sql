-- Detects a standby when connecting.
/* relayfleet:session_read_only */
SHOW transaction_read_only;
