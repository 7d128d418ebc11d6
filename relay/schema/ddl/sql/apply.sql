-- Sent only by schema apply, as the table's owner. schema apply --dry-run prints the statements.
/* relayfleet:apply */
{{.Statement}}
