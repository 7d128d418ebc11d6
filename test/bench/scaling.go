package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

const (
	// relayCores is the CPU limit. Four such relays, with their database and broker, do not fill two
	// cores.
	relayCores = 0.1
	// brokerDistance is the round trip to the distant broker.
	brokerDistance  = 20 * time.Millisecond
	distantListener = "DISTANT"
	smallBatch      = 25
	largestFleet    = 4
)

// bottleneck is what holds each relay back.
type bottleneck struct {
	relay *relayProcess
	// limits has a cgroup for each relay, or is nil.
	limits []cgroup
	// eventsPerRelay makes the drains of all fleets equally long.
	eventsPerRelay int
}

// limitedFleet is a number of relays with the same bottleneck.
type limitedFleet struct {
	bottleneck
	size int
}

func (f limitedFleet) name() string { return fmt.Sprintf("%s, fleet of %d", f.relay.name(), f.size) }

// fleetRun is one drain. CPU times are in cores.
type fleetRun struct{ perSecond, relays, database, broker, busyPercent float64 }

func (b *bench) scaling(ctx context.Context) error {
	proxy, err := testnet.StartProxy()
	if err != nil {
		return err
	}
	defer proxy.Close()
	return b.withBroker(ctx, func(ctx context.Context, relay *relayProcess) (err error) {
		if err := proxy.SetUpstream(b.cluster.ListenerAddresses(distantListener)[0]); err != nil {
			return err
		}
		proxy.Delay(brokerDistance/2, 0)
		limits := b.makeLimits()
		defer func() { err = errors.Join(err, removeLimits(limits)) }()
		return b.withSite(ctx, func(s *site) error {
			return b.compareFleets(ctx, s, b.bottlenecks(relay, limits, proxy.Address()))
		})
	}, kafka.Listener{Name: distantListener, Advertised: []string{proxy.Address()}})
}

// makeLimits returns nil if the CPU limit is not wanted or not possible.
func (b *bench) makeLimits() (limits []cgroup) {
	if !b.wantsPart(cpuPart) {
		return nil
	}
	for i := range largestFleet {
		limit, err := newCgroup(i, relayCores)
		if err != nil {
			b.note(fmt.Sprintf("Left out: the CPU limit (%v).", errors.Join(err, removeLimits(limits))))
			return nil
		}
		limits = append(limits, limit)
	}
	return limits
}

func removeLimits(limits []cgroup) (err error) {
	for _, limit := range limits {
		err = errors.Join(err, limit.remove())
	}
	return err
}

func (b *bench) bottlenecks(relay *relayProcess, limits []cgroup, distantBroker string) (all []bottleneck) {
	share := b.events / largestFleet
	if limits != nil {
		all = append(all, bottleneck{relay: relay.byShard(fmt.Sprintf("cgroup limit of %g cores", relayCores)), limits: limits, eventsPerRelay: share})
	}
	if b.wantsPart(distancePart) {
		small := relay.byShard(fmt.Sprintf("%s to the broker, batches of %d", brokerDistance, smallBatch))
		usual := relay.byShard(fmt.Sprintf("%s to the broker, default batches", brokerDistance))
		small.batchSize, small.brokers, usual.brokers = smallBatch, []string{distantBroker}, []string{distantBroker}
		all = append(all, bottleneck{relay: small, eventsPerRelay: share}, bottleneck{relay: usual, eventsPerRelay: b.events})
	}
	return all
}

func (b *bench) compareFleets(ctx context.Context, s *site, all []bottleneck) (err error) {
	if err := s.storeBacklog(ctx, b.events); err != nil {
		return err
	}
	table := newSheet("Scaling", "bottleneck", "relays", "events/s", "times one relay",
		"cores: relays", "database", "broker", "machine busy %")
	for _, limit := range all {
		if !b.wants(limit.relay.name()) {
			continue
		}
		fleets := []limitedFleet{{limit, 1}, {limit, 2}, {limit, largestFleet}}
		runs, failure := inTurn(ctx, b, fleets, func(f limitedFleet, _ int) (fleetRun, error) {
			return f.drain(ctx, s, min(f.size*f.eventsPerRelay, b.events))
		})
		err = errors.Join(err, failure)
		for i := range runs {
			f, r := fleets[i], medianFleetRun(runs[i])
			gain := r.perSecond / medianFleetRun(runs[0]).perSecond
			table.add(f.relay.name(), f.size, r.perSecond, gain, r.relays, r.database, r.broker, r.busyPercent)
		}
	}
	b.keep(table)
	return errors.Join(err, b.report())
}

func medianFleetRun(runs []fleetRun) fleetRun {
	return fleetRun{
		perSecond:   medianBy(runs, func(r fleetRun) float64 { return r.perSecond }),
		relays:      medianBy(runs, func(r fleetRun) float64 { return r.relays }),
		database:    medianBy(runs, func(r fleetRun) float64 { return r.database }),
		broker:      medianBy(runs, func(r fleetRun) float64 { return r.broker }),
		busyPercent: medianBy(runs, func(r fleetRun) float64 { return r.busyPercent }),
	}
}
