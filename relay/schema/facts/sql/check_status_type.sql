-- Tests whether the type of the status or filter column holds a value unchanged; a short varchar
-- would truncate it.
/* relayfleet:check_status_type */
SELECT ({{.Value}}::{{.Type}})::text = {{.Value}} AS fits;
