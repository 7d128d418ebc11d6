-- Extends a lease. An expired lease is never renewed.
/* relayfleet:renew */
UPDATE {{.Table}} AS o
SET {{.LeaseUntil}} = clock_timestamp() + @lease::interval
WHERE {{template "guard" .}}{{template "andUnchanged" .}}
RETURNING pg_current_xact_id()::xid AS version;
