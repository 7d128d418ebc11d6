// Package replay returns FAILED rows to the queue, or discards them, in rate-limited batches.
//
// A replay can be interrupted and run again, even from another cluster: the audit table records finished rows, and
// the next run skips them.
package replay
