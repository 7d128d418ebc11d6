// Package wakeup lets the transactions that insert events wake the relays, so that relays need not
// poll.
//
// NOTIFY serializes the commits of a whole server, so it must not run at high rates. The table's
// trigger therefore notifies only while a relay holds the wake lock, an advisory lock. Otherwise
// the writer holds that lock, shared, until its transaction ends. Neither writers nor relays wait
// for the lock.
//
//	polling  ──▶ notified   the relay gets the lock, or finds that another relay has it
//	notified ──▶ paused     commits come fast, or queue for NOTIFY's lock
//	paused   ──▶ polling    the pause is over
//
// # Invariants
//
//  1. A relay listens before it tries the lock, and signals after every change of Notified. The
//     lock is granted only when all writers that did not notify have ended. So each commit is
//     either visible to the claim after that signal, or is notified.
//  2. No guarantee rests on a notification. The pipeline also polls slowly, which covers a lock
//     holder that has died, and inserts that cause no notification. When such a poll finds rows,
//     the pipeline polls at its normal rate until the next notification.
//  3. The holder releases the lock when notifications could slow writers (load.go), and tells the
//     other relays to pause too.
//  4. A dead or frozen holder loses the lock within the shortest lease. The server ends a silent
//     session by idle_session_timeout, and one that no longer reads its notifications by
//     tcp_user_timeout.
//  5. Relays cause no commit that waits for a standby while it holds NOTIFY's lock. They do not
//     take the wake lock on a server with a synchronous standby, and they commit their own
//     notifications asynchronously.
//
// A Waker has no connection of its own. It uses the session that holds the table's ownership, which
// is idle otherwise.
package wakeup
