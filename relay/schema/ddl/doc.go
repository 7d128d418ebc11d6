// Package ddl writes the statements that create or repair an outbox table, and runs them. It
// decides nothing: package rules says which statements a table needs.
//
// The files *.sql are the DDL that users see. The files in sql/ are the statements by which schema
// apply sends that DDL.
package ddl
