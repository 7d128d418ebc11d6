package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// enoughCommits is the smallest sample for a p99. The events of one commit are not independent
// samples.
const enoughCommits = 1000

// usualRates are in commits per second.
var usualRates = []int{1, 20, 200}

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
	// owners counts the relays that have shards at the end. A backlog of one second spreads the shards
	// for minutes, and two working relays cost more than one.
	owners int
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
	// p99ByRun is nil if isPooled.
	p99ByRun []float64
	// owners is the most of any run.
	owners int
}

// rateColumns are the titles of a rateSummary's cells.
var rateColumns = []string{
	"commits/s reached", "p50 ms", "p99 ms", "p99 by run", "commits sampled", "relays at work",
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
	byRun := strings.Trim(fmt.Sprintf("%.1f", s.p99ByRun), "[]")
	return []any{
		s.reached, s.p50, p99, byRun, samples, s.owners,
		s.databaseMS, s.processMS, s.statements / s.reached, s.roundTrips, int(s.connections), s.busyPercent,
	}
}

// warmUpRates runs 15,000 small commits unmeasured, once for all runs: broker and Debezium compile
// their code again for them, and the warm-up of a turn has too few for that. Without Debezium, a
// relay warms the broker.
func (d *ordinaryDay) warmUpRates(ctx context.Context) (failures error) {
	load := d.warmUpAt(1000)
	load.length = min(load.length, 15*time.Second)
	cold := slices.DeleteFunc(slices.Clone(d.rivals), func(e entrant) bool { return e.site == d.home })
	if len(cold) == 0 {
		cold = []entrant{{newFleet(d.relay.byShard("a relay"), 1), d.home}}
	}
	for _, e := range cold {
		err := d.steps.Do("warm up with "+e.name(), 0, func() error {
			return e.takeTurn(ctx, load, func(warmEntrant) error { return nil })
		})
		if err != nil {
			failures = errors.Join(failures, fmt.Errorf("warm up with %s: %w", e.name(), err))
		}
	}
	return failures
}

// rates returns the wanted rates in ascending order.
func (o options) rates() []int {
	if o.commitRates == nil {
		return usualRates
	}
	return slices.Compact(slices.Sorted(slices.Values(o.commitRates)))
}

// measureRates gives every contender the same arrival times in the same run. The rates descend from
// that of the warm-up, so that what a busy stretch leaves behind does not count as the cost of the
// lowest rate.
func (w warmEntrant) measureRates(ctx context.Context, o options, run int) (map[int]atRate, error) {
	byRate := map[int]atRate{}
	for _, rate := range slices.Backward(o.rates()) {
		if rate == 1 && w.name() == pollersName { // Their polls do not depend on the rate.
			continue
		}
		r, err := w.measureRate(ctx, steadyLoad{perSecond: rate, length: o.lengthAt(rate), seed: run})
		if err != nil {
			return nil, err
		}
		byRate[rate] = r
	}
	return byRate, nil
}

func (w warmEntrant) measureRate(ctx context.Context, load steadyLoad) (r atRate, err error) {
	r.cost, err = w.site.costOf(ctx, w, func() error {
		began := time.Now()
		deliveries, err := w.flow(ctx, load)
		r.latencies, r.reached = latenciesOf(deliveries), float64(len(deliveries)/perTransaction)/time.Since(began).Seconds()
		return err
	})
	f, isFleet := w.resident.(*fleet)
	if err != nil || !isFleet {
		return r, err
	}
	shares, err := f.shares(ctx, w.site.services)
	r.owners = len(shares)
	return r, err
}

// recordRates prints and keeps the summaries of each entrant's turns.
func (d *ordinaryDay) recordRates(all []entrant, turns [][]turnResult) {
	table := newSheet("Steady rates", append([]string{"commits/s", "contender"}, rateColumns...)...)
	for _, rate := range d.rates() {
		for i, e := range all {
			var runs []atRate
			for _, turn := range turns[i] {
				if r, isMeasured := turn.byRate[rate]; isMeasured {
					runs = append(runs, r)
				}
			}
			if len(runs) == 0 {
				continue
			}
			r := summarize(runs)
			table.add(append([]any{rate, e.name()}, r.cells()...)...)
			d.results.Rates = append(d.results.Rates, r.asResult(e.name(), rate))
		}
	}
	d.print(table)
}

// summarize takes medians. Percentiles are those of all runs together if one run has too few
// commits, and there is no p99 if all together have too few.
func summarize(runs []atRate) rateSummary {
	var pooled []time.Duration
	var owners int
	for _, run := range runs {
		pooled, owners = append(pooled, run.latencies...), max(owners, run.owners)
	}
	s := rateSummary{
		cost:     medianCost(runs, func(r atRate) cost { return r.cost }),
		reached:  medianBy(runs, func(r atRate) float64 { return r.reached }),
		commits:  len(pooled) / perTransaction,
		isPooled: len(runs[0].latencies)/perTransaction < enoughCommits,
		owners:   owners,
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
	for _, run := range runs {
		s.p99ByRun = append(s.p99ByRun, percentilesOf(run.latencies).P99)
	}
	s.p99 = median(slices.Clone(s.p99ByRun))
	return s
}
