-- Precedes the schema check's queries in their transaction, because a constraint may call a
-- function that writes.
/* relayfleet:check_read_only */
SET TRANSACTION READ ONLY;
