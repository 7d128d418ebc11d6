package schema

// LowerSnapshotThreshold reports snapshots from an age of two transactions, until undo is called.
func LowerSnapshotThreshold() (undo func()) {
	transactions, seconds := oldTransactions, oldSeconds
	oldTransactions, oldSeconds = 2, 3600
	return func() { oldTransactions, oldSeconds = transactions, seconds }
}
