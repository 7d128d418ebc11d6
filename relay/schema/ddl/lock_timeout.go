package ddl

import "fmt"

const setLockTimeout = "SET LOCAL lock_timeout = '3s';"

// WithLockTimeout formats statements that lock the table, and wraps them in a transaction with a
// timeout. The timeout matters because the application's inserts queue up behind a statement that
// is waiting for its lock.
func WithLockTimeout(format string, args ...any) string {
	return "BEGIN; " + setLockTimeout + " " + fmt.Sprintf(format, args...) + " COMMIT;"
}
