package controllers

import (
	"errors"
	"strings"
	"time"
)

// A step of a reconcile fails with a stalledError, a waitingError, or any other error, which is retried with back-off.

// stalledError needs a fix by the user. It sets the condition Stalled.
type stalledError struct{ reason, message string }

func (e *stalledError) Error() string { return e.reason + ": " + e.message }

// waitingError resolves by itself. It sets the condition Reconciling.
type waitingError struct{ reason, message string }

func (e *waitingError) Error() string { return e.reason + ": " + e.message }

const (
	retryWaiting = 5 * time.Second
	// stalledResult catches fixes that trigger no watch, such as the deletion of a foreign object.
	retryStalled = time.Minute
	// resyncInterval is the longest time between two reconciles of a resource.
	resyncInterval = 10 * time.Minute
)

// isRetried reports whether the work queue retries err with back-off.
func isRetried(err error) bool {
	var stalled *stalledError
	var waiting *waitingError
	return err != nil && !errors.As(err, &stalled) && !errors.As(err, &waiting)
}

// maxCauseLength bounds an error text that a condition quotes.
const maxCauseLength = 300

func truncate(text string, length int) string {
	return strings.ToValidUTF8(text[:min(len(text), length)], "")
}

const (
	firstBackoff = time.Second
	lastBackoff  = 2 * time.Minute
	// reconcileTimeout ends a reconcile that hangs on the API server.
	reconcileTimeout = time.Minute
)
