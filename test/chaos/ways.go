package chaos

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
)

// Way is a way of claiming.
type Way int

// The ways of claiming.
const (
	InRows Way = iota
	ByShard
	wayCount
)

func (w Way) String() string { return [...]string{"claims in rows", "claims by shard"}[w] }

// Hits counts the observed effects of a fault for each Way.
type Hits [wayCount]int

func (h Hits) plus(more Hits) Hits { return Hits{h[InRows] + more[InRows], h[ByShard] + more[ByShard]} }

func (h Hits) inBothWays() bool { return h[InRows] > 0 && h[ByShard] > 0 }

func (s *System) fleetsOf(way Way) []*Fleet {
	return slices.DeleteFunc(slices.Clone(s.Fleets), func(f *Fleet) bool { return f.Way != way })
}

// pickFleets returns one fleet for each Way.
func (s *System) pickFleets(r *rand.Rand) []*Fleet {
	return []*Fleet{InRows: pick(r, s.fleetsOf(InRows)), ByShard: pick(r, s.fleetsOf(ByShard))}
}

// pickPods returns one pod for each Way. They are at different sites, so that each has its links to itself.
func (s *System) pickPods(r *rand.Rand) []*Pod {
	fleets, site := s.pickFleets(r), r.IntN(len(s.Sites))
	return []*Pod{InRows: fleets[InRows].Pods[site], ByShard: fleets[ByShard].Pods[(site+1)%len(s.Sites)]}
}

// onFleets injects a fault of one fleet into a fleet of each Way.
func onFleets(inject func(context.Context, *System, *Fleet, *rand.Rand) (int, error)) Injector {
	return onTargets((*System).pickFleets, inject)
}

// onPods injects a fault of one relay into a relay of each Way.
func onPods(inject func(context.Context, *System, *Pod, *rand.Rand) (int, error)) Injector {
	return onTargets((*System).pickPods, inject)
}

func onTargets[T any](choose func(*System, *rand.Rand) []T, inject func(context.Context, *System, T, *rand.Rand) (int, error)) Injector {
	return func(ctx context.Context, s *System, r *rand.Rand) (Hits, error) {
		targets, seed := choose(s, r), r.Uint64()
		return sideBySide(func(way Way) (int, error) { return inject(ctx, s, targets[way], rand.New(rand.NewPCG(seed, 0))) })
	}
}

// sideBySide calls do for both ways at once, so that the second adds no time to a run.
func sideBySide[T any](do func(Way) (T, error)) (results [wayCount]T, err error) {
	var errs [wayCount]error
	var running sync.WaitGroup
	for way := range wayCount {
		running.Go(func() {
			if results[way], errs[way] = do(way); errs[way] != nil {
				errs[way] = fmt.Errorf("%s: %w", way, errs[way])
			}
		})
	}
	running.Wait()
	return results, errors.Join(errs[:]...)
}

// countPerFleet adds up the hits of all fleets.
func (s *System) countPerFleet(count func(*Fleet) (int, error)) (hits Hits, err error) {
	for _, fleet := range s.Fleets {
		n, err := count(fleet)
		if err != nil {
			return Hits{}, err
		}
		hits[fleet.Way] += n
	}
	return hits, nil
}

func podsOf(fleets []*Fleet) (pods []*Pod) {
	for _, fleet := range fleets {
		pods = append(pods, fleet.Pods...)
	}
	return pods
}

func forEach(fleets []*Fleet, do func(*Fleet) error) (err error) {
	for _, fleet := range fleets {
		err = errors.Join(err, do(fleet))
	}
	return err
}
