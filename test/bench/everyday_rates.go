package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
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
	// latencyRates are those at which the latency has a target.
	latencyRates = []int{1, 20, 200}
	// cpuRates are those at which the database's CPU time has a relative target.
	cpuRates = []int{20, 200}
	// fewerRates keeps the run short: these contenders take part only at the rates that tell something new about them.
	fewerRates = map[string][]int{
		otherName:        cpuRates,
		debeziumOnceName: latencyRates,
		onePollerName:    {20, 200, 2000},
		twoPollersName:   cpuRates,
	}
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
	// commits counts those of all runs.
	commits int
	// isPooled means that the percentiles are those of all runs together, and not medians.
	isPooled bool
}

// rateColumns are the titles of a rateSummary's cells.
var rateColumns = []string{
	"commits/s reached", "p50 ms", "p99 ms", "commits sampled",
	"database CPU ms/s", "process CPU ms/s", "statements/s", "round trips/s", "connections",
}

func (s rateSummary) cells() []any {
	samples := strconv.Itoa(s.commits)
	if s.isPooled {
		samples += ", pooled"
	}
	return []any{s.reached, s.p50, s.p99, samples, s.databaseMS, s.processMS, s.statements, s.roundTrips, int(s.connections)}
}

func (d *ordinaryDay) byRate(ctx context.Context) error {
	all, failedWarmUp := d.warmSites(ctx, d.series())
	runs, err := survivorsInTurn(ctx, d.bench, all, func(s series, run int) (map[int]atRate, error) { return d.measureSeries(ctx, s, run) })
	table := newSheet("By rate", append([]string{"commits/s", "contender"}, rateColumns...)...)
	for _, rate := range d.rates() {
		byName := map[string]rateSummary{}
		for i, s := range all {
			if runs[i] == nil || !slices.Contains(s.rates, rate) {
				continue
			}
			var atThisRate []atRate
			for _, turn := range runs[i] {
				atThisRate = append(atThisRate, turn[rate])
			}
			r := summarize(atThisRate)
			byName[s.name()] = r
			table.add(append([]any{rate, s.name()}, r.cells()...)...)
			d.results.Rates = append(d.results.Rates, r.asResult(s.name(), rate))
		}
		d.targets.judgeRate(rate, byName)
	}
	d.print(table)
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
			rates, hasFewer := fewerRates[e.name()]
			if !hasFewer {
				rates = usualRates
			}
			all = append(all, series{entrant: e, rates: unlessChosen(rates)})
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
	byRate := map[int]atRate{}
	return byRate, s.takeTurn(ctx, func(arrivals <-chan arrival) (err error) {
		for _, rate := range s.rates {
			if byRate[rate], err = s.measureRate(ctx, arrivals, rate, d.lasting(usualLength(rate)), run); err != nil {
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
func summarize(runs []atRate) rateSummary {
	var pooled []time.Duration
	for _, run := range runs {
		pooled = append(pooled, run.latencies...)
	}
	s := rateSummary{
		cost:     medianCost(runs, func(r atRate) cost { return r.cost }),
		reached:  medianBy(runs, func(r atRate) float64 { return r.reached }),
		commits:  len(pooled) / perTransaction,
		isPooled: len(runs[0].latencies)/perTransaction < enoughCommits,
	}
	if s.isPooled {
		all := percentilesOf(pooled)
		s.p50, s.p99 = all.P50, all.P99
		return s
	}
	s.p50 = medianBy(runs, func(r atRate) float64 { return percentilesOf(r.latencies).P50 })
	s.p99 = medianBy(runs, func(r atRate) float64 { return percentilesOf(r.latencies).P99 })
	return s
}

// judgeRate compares the relay with Debezium. The baseline is Debezium without exactly once, also for the relay with it.
func (t *targets) judgeRate(rate int, byName map[string]rateSummary) {
	peer, hasPeer := byName[debeziumName]
	if !hasPeer {
		return
	}
	at := fmt.Sprintf(" at %d commits/s", rate)
	relay, hasRelay := byName[relayName]
	once, hasOnce := byName[onceName]
	if hasOnce && slices.Contains(latencyRates, rate) {
		t.below("exactly once: p50"+at+", times Debezium's without", 1, once.p50/peer.p50)
		t.below("exactly once: p99"+at+", times Debezium's without", 1, once.p99/peer.p99)
	}
	if hasRelay && slices.Contains(cpuRates, rate) {
		t.atMost("database CPU"+at+", times Debezium's", 1.75, relay.databaseMS/peer.databaseMS)
	}
	if hasOnce && slices.Contains(cpuRates, rate) {
		t.atMost("exactly once: database CPU"+at+", times Debezium's without", 2.25, once.databaseMS/peer.databaseMS)
	}
}
