// Package rows is the store that writes each claim into its rows: status, generation, token and lease.
// Package outbox describes the protocol.
//
// An event passes through claim.go, read.go and settle.go. Each statement is a file in sql/, a text/template that
// sql_values.go fills from the mapping; sql/shared_*.sql hold the parts that several statements use.
// testdata has the statements of each preset as plain SQL.
package rows
