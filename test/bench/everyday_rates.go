package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	pollingName  = "polling"
	lockedName   = "relay, 20,000 foreign locks"
	foreignLocks = 20_000
	// enoughCommits in one run give a p99 of its own. The events of one commit are not independent samples.
	enoughCommits = 1000
)

var (
	usualRates = []int{1, 20, 200, 2000}
	// cpuRates are those at which the database's CPU time has a relative target.
	cpuRates = []int{20, 200}
)

// usualLength gives low rates more time, because they yield few samples.
func usualLength(rate int) time.Duration {
	switch {
	case rate < 10:
		return 15 * time.Second
	case rate < 100:
		return 10 * time.Second
	default:
		return 5 * time.Second
	}
}

// series is an entrant and the rates of each of its turns.
type series struct {
	entrant
	rates        []int
	foreignLocks int
}

// atRate is one run at one rate.
type atRate struct {
	cost
	latencies []time.Duration
	// reached is the commits per second; it is below the rate if the machine cannot keep up.
	reached float64
}

// rateSummary sums up the runs at one rate.
type rateSummary struct {
	cost
	p50, p99, reached float64
	samples           string
}

func (d *ordinaryDay) byRate(ctx context.Context) error {
	all, failedWarmUp := d.warmSites(ctx, d.series())
	runs, err := survivorsInTurn(ctx, d.bench, all, func(s series, run int) (map[int]atRate, error) { return d.measureSeries(ctx, s, run) })
	table := newSheet("By rate", "commits/s", "contender", "commits/s reached", "p50 ms", "p99 ms", "commits sampled",
		"database CPU ms/s", "process CPU ms/s", "statements/s", "round trips/s", "connections")
	for _, rate := range d.rates() {
		byName := map[string]rateSummary{}
		for i, s := range all {
			if runs[i] != nil && slices.Contains(s.rates, rate) {
				r := summarize(runs[i], rate)
				byName[s.name()] = r
				table.add(rate, s.name(), r.reached, r.p50, r.p99, r.samples, r.databaseMS, r.processMS, r.statements, r.roundTrips, int(r.connections))
			}
		}
		d.targets.judgeRate(rate, byName)
		d.targets.judgeExactlyOnce(rate, byName)
	}
	d.keep(table)
	return errors.Join(failedWarmUp, err)
}

// rates ascend, so that no measurement follows a busier one of the same turn.
func (d *ordinaryDay) rates() []int {
	if d.commitRates == nil {
		return usualRates
	}
	return slices.Compact(slices.Sorted(slices.Values(d.commitRates)))
}

func (d *ordinaryDay) series() (all []series) {
	unlessChosen := func(rates []int) []int {
		if d.commitRates == nil {
			return rates
		}
		return d.rates()
	}
	if !d.wantsPart(ratesPart) {
		all = append(all, series{entrant: entrant{d.relay, d.home}, rates: unlessChosen(cpuRates)})
	} else {
		for _, e := range d.entrants() {
			rates := slices.DeleteFunc(slices.Clone(d.rates()), func(rate int) bool {
				return e.name() == debeziumOnceName && !slices.Contains(cpuRates, rate)
			})
			all = append(all, series{entrant: e, rates: rates})
		}
		polling := d.relay.byShard(pollingName)
		polling.wakeUp.Mode = settings.WakeUpPoll
		all = append(all, series{entrant: entrant{polling, d.home}, rates: unlessChosen([]int{20})})
	}
	if d.wantsPart(locksPart) {
		all = append(all, series{entrant{d.relay.byShard(lockedName), d.home}, unlessChosen(cpuRates), foreignLocks})
	}
	return slices.DeleteFunc(all, func(s series) bool { return !d.wants(s.name()) || len(s.rates) == 0 })
}

// warmSites runs small commits unmeasured, once at each site: broker and Debezium compile their code again for them.
// The relays need no warm-up of their own after Debezium's. It returns the series that have not failed.
func (d *ordinaryDay) warmSites(ctx context.Context, all []series) (warm []series, failures error) {
	const perSecond, longest = 1000, 15 * time.Second
	isWarm := map[*site]bool{d.home: slices.ContainsFunc(all, func(s series) bool { return s.site != d.home })}
	for _, s := range all {
		if !isWarm[s.site] {
			err := d.steps.Do("warm up with "+s.name(), 0, func() error {
				return s.takeTurn(ctx, func(arrivals <-chan arrival) error {
					_, err := s.flow(ctx, arrivals, perSecond, min(d.lasting(longest), longest), 0)
					return err
				})
			})
			if err != nil {
				failures = errors.Join(failures, fmt.Errorf("warm up with %s: %w", s.name(), err))
				continue
			}
		}
		isWarm[s.site], warm = true, append(warm, s)
	}
	return warm, failures
}

// measureSeries gives every contender the same arrival times in the same run.
func (d *ordinaryDay) measureSeries(ctx context.Context, s series, run int) (map[int]atRate, error) {
	pooled, err := s.site.application.Acquire(ctx)
	if err != nil {
		return nil, err
	}
	holder := pooled.Hijack() // Closing it frees the locks.
	defer holder.Close(context.WithoutCancel(ctx))
	_, err = holder.Exec(ctx, "SELECT count(pg_advisory_lock(n)) FROM generate_series(1, $1::int) AS n", s.foreignLocks)
	if err != nil {
		return nil, fmt.Errorf("take the foreign locks: %w", err)
	}
	results := map[int]atRate{}
	return results, s.takeTurn(ctx, func(arrivals <-chan arrival) (err error) {
		for _, rate := range s.rates {
			if results[rate], err = s.measureRate(ctx, arrivals, rate, d.lasting(usualLength(rate)), run); err != nil {
				return err
			}
		}
		return finishProfile(ctx, s.resident)
	})
}

func (e entrant) measureRate(ctx context.Context, arrivals <-chan arrival, rate int, d time.Duration, seed int) (r atRate, err error) {
	r.cost, err = e.site.costOf(ctx, e, func() error {
		began := time.Now()
		deliveries, err := e.flow(ctx, arrivals, rate, d, seed)
		r.latencies, r.reached = latenciesOf(deliveries), float64(len(deliveries)/perTransaction)/time.Since(began).Seconds()
		return err
	})
	return r, err
}

// summarize takes medians. Percentiles are those of all runs together if one run has too few commits.
func summarize(turns []map[int]atRate, rate int) rateSummary {
	var runs []atRate
	var pooled []time.Duration
	for _, turn := range turns {
		runs, pooled = append(runs, turn[rate]), append(pooled, turn[rate].latencies...)
	}
	s := rateSummary{
		cost:    medianCost(runs, func(r atRate) cost { return r.cost }),
		reached: medianBy(runs, func(r atRate) float64 { return r.reached }),
	}
	each := len(runs[0].latencies) / perTransaction
	if each < enoughCommits {
		all := percentilesOf(pooled)
		s.p50, s.p99, s.samples = all.P50, all.P99, fmt.Sprintf("%d, pooled", len(pooled)/perTransaction)
		return s
	}
	s.p50 = medianBy(runs, func(r atRate) float64 { return percentilesOf(r.latencies).P50 })
	s.p99 = medianBy(runs, func(r atRate) float64 { return percentilesOf(r.latencies).P99 })
	s.samples = fmt.Sprintf("%d × %d", len(runs), each)
	return s
}

func (t *targets) judgeRate(rate int, byName map[string]rateSummary) {
	relay, isMeasured := byName[relayName]
	if !isMeasured {
		return
	}
	at := fmt.Sprintf(" at %d commits/s", rate)
	if peer, isMeasured := byName[debeziumName]; isMeasured {
		t.atMost("p50"+at+", times Debezium's", 0.5, relay.p50/peer.p50)
		t.atMost("p99"+at+", times Debezium's", 1, relay.p99/peer.p99)
		if slices.Contains(cpuRates, rate) {
			t.atMost("database CPU"+at+", times Debezium's", 3, relay.databaseMS/peer.databaseMS)
		}
	}
	if rate == 1 {
		t.atMost("database CPU"+at+", ms/s", 5, relay.databaseMS)
	}
	if locked, isMeasured := byName[lockedName]; isMeasured {
		t.atMost("database CPU"+at+" beside 20,000 locks, times that without", 1.2, locked.databaseMS/relay.databaseMS)
	}
}

func (t *targets) judgeExactlyOnce(rate int, byName map[string]rateSummary) {
	once, isMeasured := byName[onceName]
	if !isMeasured {
		return
	}
	at := fmt.Sprintf(" at %d commits/s", rate)
	if relay, isMeasured := byName[relayName]; isMeasured {
		t.atMost("exactly once: p50"+at+", ms more than without", 1.5, once.p50-relay.p50)
		t.atMost("exactly once: database CPU"+at+", times that without", 1.7, once.databaseMS/relay.databaseMS)
	}
	if peer, isMeasured := byName[debeziumName]; isMeasured {
		t.atMost("exactly once: p99"+at+", times Debezium's without", 1, once.p99/peer.p99)
	}
}
