package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"
)

// enoughCommits is the smallest sample for a p99. The events of one commit are not independent
// samples.
const enoughCommits = 1000

// The rates, in commits per second.
var (
	usualRates = []int{1, 20, 200}
	busyRates  = usualRates[1:]
)

// lengthAt is how long one run measures a rate, so that all runs together have enoughCommits. Below
// 10 commits a second that would take minutes, so such a rate gets no p99.
func (o options) lengthAt(rate int) time.Duration {
	if rate < 10 {
		return o.lasting(8 * time.Second)
	}
	seconds := math.Ceil(enoughCommits / float64(rate*o.runs))
	return o.lasting(time.Duration(max(seconds, 5)) * time.Second)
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
	p50, reached float64
	// p99 is 0 if there are too few commits for it.
	p99 float64
	// commits counts those of all runs.
	commits int
	// isPooled means that the percentiles are those of all runs together, and not medians.
	isPooled bool
}

// rateColumns are the titles of a rateSummary's cells.
var rateColumns = []string{
	"commits/s reached", "p50 ms", "p99 ms", "commits sampled",
	"database CPU ms/s", "process CPU ms/s", "statements/commit", "round trips/s", "connections", "machine busy %",
}

func (s rateSummary) cells() []any {
	samples := strconv.Itoa(s.commits)
	if s.isPooled {
		samples += ", pooled"
	}
	var p99 any = "-"
	if s.p99 > 0 {
		p99 = s.p99
	}
	return []any{s.reached, s.p50, p99, samples, s.databaseMS, s.processMS, s.statements / s.reached, s.roundTrips, int(s.connections), s.busyPercent}
}

// warmUpRates runs small commits unmeasured: broker and Debezium compile their code again for them.
// Without Debezium, any contender warms the broker.
func (d *ordinaryDay) warmUpRates(ctx context.Context) (failures error) {
	const perSecond, longest = 1000, 15 * time.Second
	cold := slices.DeleteFunc(slices.Clone(d.rivals), func(e entrant) bool { return e.site == d.home })
	if len(cold) == 0 {
		cold = []entrant{{newFleet(d.relay.byShard("a relay"), 1), d.home}}
	}
	for _, e := range cold {
		err := d.steps.Do("warm up with "+e.name(), 0, func() error {
			return e.takeTurn(ctx, func(arrivals <-chan arrival) error {
				_, err := e.flow(ctx, arrivals, perSecond, min(d.lasting(longest), longest), 0)
				return err
			})
		})
		if err != nil {
			failures = errors.Join(failures, fmt.Errorf("warm up with %s: %w", e.name(), err))
		}
	}
	return failures
}

func (d *ordinaryDay) ratesWithStandby(ctx context.Context) error {
	return d.compareRates(ctx, "With a synchronous standby", d.contendersAndOther(), usualRates)
}

// ratesWithoutStandby leaves one commit a second to quietFleets.
func (d *ordinaryDay) ratesWithoutStandby(ctx context.Context) error {
	return d.compareRates(ctx, "One relay without a standby", d.singles(), busyRates)
}

// compareRates gives every contender the same arrival times in the same run. The rates ascend, so
// that no measurement follows a busier one of the same turn.
func (d *ordinaryDay) compareRates(ctx context.Context, title string, all []entrant, rates []int) error {
	if d.commitRates != nil {
		rates = slices.Compact(slices.Sorted(slices.Values(d.commitRates)))
	}
	runs, err := survivorsInTurn(ctx, d.bench, all, func(e entrant, run int) (map[int]atRate, error) {
		byRate := map[int]atRate{}
		return byRate, e.takeTurn(ctx, func(arrivals <-chan arrival) error {
			for _, rate := range rates {
				if rate == 1 && e.name() == pollersName { // Their polls do not depend on the rate.
					continue
				}
				r, err := e.measureRate(ctx, arrivals, rate, d.lengthAt(rate), run)
				if err != nil {
					return err
				}
				byRate[rate] = r
			}
			return finishProfile(ctx, e.resident)
		})
	})
	d.recordRates(title, all, rates, runs)
	return err
}

// recordRates prints and keeps the summaries. For each entrant, runs has its turns by rate.
func (d *ordinaryDay) recordRates(title string, all []entrant, rates []int, runs [][]map[int]atRate) {
	table := newSheet(title, append([]string{"commits/s", "contender"}, rateColumns...)...)
	for _, rate := range rates {
		for i, e := range all {
			var atThisRate []atRate
			for _, turn := range runs[i] {
				if r, isMeasured := turn[rate]; isMeasured {
					atThisRate = append(atThisRate, r)
				}
			}
			if len(atThisRate) == 0 {
				continue
			}
			r := summarize(atThisRate)
			table.add(append([]any{rate, e.name()}, r.cells()...)...)
			d.results.Rates = append(d.results.Rates, r.asResult(e.name(), rate))
		}
	}
	d.print(table)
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

// summarize takes medians. Percentiles are those of all runs together if one run has too few
// commits, and there is no p99 if all together have too few.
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
		s.p50 = all.P50
		if s.commits >= enoughCommits {
			s.p99 = all.P99
		}
		return s
	}
	s.p50 = medianBy(runs, func(r atRate) float64 { return percentilesOf(r.latencies).P50 })
	s.p99 = medianBy(runs, func(r atRate) float64 { return percentilesOf(r.latencies).P99 })
	return s
}
