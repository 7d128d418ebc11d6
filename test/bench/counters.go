package main

import (
	"context"
	"fmt"
	"os/exec"
	"regexp"
	"strconv"
	"time"
)

// cost is what a contender causes. All but connections and busyPercent are per second.
type cost struct {
	// databaseMS is the CPU time of all server processes, those of the application included.
	databaseMS, processMS               float64
	statements, roundTrips, connections float64
	// busyPercent is the use of all cores, by any process.
	busyPercent float64
}

func medianCost[R any](runs []R, of func(R) cost) cost {
	return cost{
		databaseMS:  medianBy(runs, func(r R) float64 { return of(r).databaseMS }),
		processMS:   medianBy(runs, func(r R) float64 { return of(r).processMS }),
		statements:  medianBy(runs, func(r R) float64 { return of(r).statements }),
		roundTrips:  medianBy(runs, func(r R) float64 { return of(r).roundTrips }),
		connections: medianBy(runs, func(r R) float64 { return of(r).connections }),
		busyPercent: medianBy(runs, func(r R) float64 { return of(r).busyPercent }),
	}
}

// costOf measures a running contender during work. The counters are read outside the time whose CPU
// use counts.
func (s *site) costOf(ctx context.Context, c contender, work func() error) (cost, error) {
	s.pool.Reset() // Its connections have Debezium's role.
	first, err := s.readTraffic(ctx)
	if err != nil {
		return cost{}, err
	}
	before, err := usedWith(s.services, c)
	if err != nil {
		return cost{}, err
	}
	busyBefore, allBefore, err := machineTicks()
	if err != nil {
		return cost{}, err
	}
	began := time.Now()
	if err := work(); err != nil {
		return cost{}, err
	}
	seconds := time.Since(began).Seconds()
	busy, all, err := machineTicks()
	if err != nil {
		return cost{}, err
	}
	for _, p := range c.processes() {
		if !p.Alive() {
			return cost{}, fmt.Errorf("%s has ended", c.name())
		}
	}
	after, err := usedWith(s.services, c)
	if err != nil {
		return cost{}, err
	}
	last, err := s.readTraffic(ctx)
	if err != nil {
		return cost{}, err
	}
	used, requests, counted := after.since(before), 0, last.at.Sub(first.at).Seconds()
	for port, n := range last.requests {
		requests += n - first.requests[port]
	}
	return cost{
		databaseMS: milliseconds(used.database) / seconds, processMS: milliseconds(used.relay) / seconds,
		statements: float64(last.statements-first.statements) / counted, roundTrips: float64(requests) / counted,
		connections: float64(len(last.requests)), busyPercent: 100 * float64(busy-busyBefore) / float64(max(all-allBefore, 1)),
	}, nil
}

// traffic is what all clients but the application and the standby have sent to the server so far.
type traffic struct {
	at         time.Time
	statements int
	// requests are the TCP segments with data, by the client port of each open connection.
	requests map[int]int
}

const trafficSQL = `SELECT
	(SELECT coalesce(sum(calls), 0)::int8 FROM counters.pg_stat_statements(false) WHERE userid <> current_user::regrole),
	ARRAY(SELECT client_port FROM pg_stat_activity WHERE client_port > 0 AND usename <> current_user AND application_name <> $1)`

func (s *site) readTraffic(ctx context.Context) (traffic, error) {
	t := traffic{at: time.Now(), requests: map[int]int{}}
	var ports []int
	if err := s.application.QueryRow(ctx, trafficSQL, standbyName).Scan(&t.statements, &ports); err != nil {
		return t, fmt.Errorf("count statements: %w", err)
	}
	sockets, err := exec.CommandContext(ctx, "ss", "-tinOH", "state", "established", "sport", "=", strconv.Itoa(s.server.Port())).Output()
	if err != nil {
		return t, fmt.Errorf("count round trips with ss of iproute2: %w", err)
	}
	received := segmentsReceived(string(sockets))
	for _, port := range ports {
		if n, isOpen := received[port]; isOpen {
			t.requests[port] = n
		}
	}
	return t, nil
}

var socketLine = regexp.MustCompile(`(?m)^\d+ +\d+ +\S+ +\S+:(\d+)\s.*\bdata_segs_in:(\d+)`)

// segmentsReceived parses the output of ss, by the peer's port.
func segmentsReceived(sockets string) map[int]int {
	received := map[int]int{}
	for _, match := range socketLine.FindAllStringSubmatch(sockets, -1) {
		port, _ := strconv.Atoi(match[1]) // Both are digits.
		received[port], _ = strconv.Atoi(match[2])
	}
	return received
}
