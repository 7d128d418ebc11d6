package pipeline

import (
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
)

// This file has the rule for a claimer that waits for rows. waiter.go collects what the rule needs
// to know, and follows it.
//
// A claim that no signal has asked for is a poll. A peek reads the position of the table's
// sequence, which moves with every insert, and costs a fraction of a claim.

const (
	// shortestPoll and longestPoll bound the wait before a poll. The longest is one tick, so that an
	// idle relay wakes only once for its poll and its background jobs.
	shortestPoll, longestPoll = 3 * time.Millisecond, event.Tick
	// peeksPerSilence makes the wait before a peek a fraction of the time since the last insert. A
	// busy table is therefore watched closely, and an idle one once per tick.
	peeksPerSilence = 20
	// shortestPeek trades latency for the database's CPU: at 20 commits a second, most round trips are
	// peeks.
	shortestPeek = 4 * time.Millisecond
	// commitWait is the time between a peek that has seen an insert and the claim.
	commitWait = 2 * time.Millisecond
)

// situation is all that the rule knows.
type situation struct {
	// sinceClaim and sinceInsert are the times since the last claim, and since a claim last saw that
	// the sequence had moved. untilTick is the time until the next tick.
	sinceClaim, sinceInsert, untilTick time.Duration
	// batchWait is the time after the last claim in which commits gather for the next batch.
	batchWait time.Duration
	// pollInterval is the time between two polls; see nextPollInterval.
	pollInterval time.Duration

	// isSignalled is set once a notification or the store has announced rows.
	isSignalled bool
	// hasDrawn is set once a peek has found that the sequence has moved.
	hasDrawn bool
	// isSpare is set while the relay has no shards.
	isSpare bool
	// expectsSignals is set while a signal should announce every row that becomes claimable.
	expectsSignals bool
	canPeek        bool
	// isDrained is set if a claim would find nothing until the sequence moves.
	isDrained bool
}

// step is what the claimer does after a sleep.
type step int

const (
	claim step = iota
	peek
)

// nextStep says how long the claimer sleeps unless a signal arrives, and what it does then. It
// claims at most two ticks after IdleClaimEvery, well before an idle relay would lose its shards.
//
// It does not decide the claims under a backlog, which follow each other at once (batch.go), nor
// when a deferred settle signals for a claim, nor the poll interval (waiter.claimed). Busy workers,
// a tripped circuit breaker and the rate limit can all delay the claim that it asks for.
func nextStep(s situation) (sleep time.Duration, then step) {
	earliest := max(0, s.batchWait-s.sinceClaim)
	untilIdleClaim := max(0, event.IdleClaimEvery-s.sinceClaim)
	switch {
	case s.isSignalled:
		return earliest, claim
	case s.hasDrawn:
		// The sequence moves at the INSERT, so a claim at once would usually come before the commit.
		return max(commitWait, earliest), claim
	case s.isSpare:
		return untilIdleClaim, claim
	}

	untilPoll, untilPeek := s.pollInterval-s.sinceClaim, max(s.sinceInsert/peeksPerSilence, shortestPeek)
	if s.pollInterval >= longestPoll {
		untilPoll = min(untilPoll, s.untilTick)
	}
	if untilPeek >= longestPoll {
		untilPeek = s.untilTick
	}
	if s.expectsSignals {
		// Some writers send no notification, so the relay still looks at every second tick.
		untilPoll, untilPeek = s.untilTick+event.Tick, s.untilTick+event.Tick
	}
	if s.canPeek && s.isDrained {
		untilPoll = max(untilIdleClaim, untilPeek) // That claim takes the place of a peek.
	}
	if s.canPeek && untilPeek < untilPoll {
		return max(untilPeek, earliest-commitWait), peek
	}
	return max(untilPoll, earliest), claim
}

// nextPollInterval adapts the time between two polls to the result of a claim, so that about every
// third poll finds rows. If rows are about to appear, polling starts again at its fastest.
func nextPollInterval(interval time.Duration, foundRows, expectsRows bool) time.Duration {
	switch {
	case expectsRows:
		return shortestPoll
	case foundRows:
		interval /= 2
	default:
		interval += interval / 2
	}
	return min(max(interval, shortestPoll), longestPoll)
}
