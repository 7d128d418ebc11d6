-- Precedes the schema check's queries in their transaction, because a constraint may call a function that writes.
/* relayfleet:check_read_only */
SELECT set_config('search_path', 'pg_catalog', true), set_config('transaction_read_only', 'on', true);
