-- Counts the claimed rows that are still in the table and not marked as sent, whatever else has
-- changed in them. It runs only after a settle has missed rows, to tell whether they are gone.
/* relayfleet:settle_unsent */
SELECT count(*)
{{template "fromRowsOfClaim" .}}
    WHERE CASE WHEN o.{{.IsUnsent}} THEN true END;
