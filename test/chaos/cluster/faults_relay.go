package cluster

import (
	"context"
	"syscall"

	corev1 "k8s.io/api/core/v1"
)

func relayFaults() []Fault {
	return []Fault{
		{Name: "relay's container killed while it holds claims", Inject: killRelay},
		{Name: "relay's container frozen beyond its lease", Inject: freezeRelay},
		{Name: "relay's container frozen until the kubelet replaces it", Inject: freezeUntilRestart},
	}
}

func killRelay(ctx context.Context, s *System) (hits int, err error) {
	for _, f := range s.Fleets {
		pod, held, err := s.freezeOne(ctx, f)
		if err != nil {
			return hits, err
		}
		if err := s.kill(ctx, pod); err != nil {
			return hits, err
		}
		hits += held
	}
	return hits, nil
}

// freezeRelay resumes the relay after other relays have reclaimed its rows.
func freezeRelay(ctx context.Context, s *System) (hits int, err error) {
	for _, f := range s.Fleets {
		pod, held, err := s.freezeOne(ctx, f)
		if err != nil {
			return hits, err
		}
		if err := s.awaitReclaimed(ctx, f, pod); err != nil {
			return hits, err
		}
		if err := signal(pod, syscall.SIGCONT); err != nil {
			return hits, err
		}
		hits += held
	}
	return hits, nil
}

// freezeUntilRestart relies on the liveness probe for recovery.
func freezeUntilRestart(ctx context.Context, s *System) (hits int, err error) {
	f := s.Fleets[0]
	pod, held, err := s.freezeOne(ctx, f)
	if err != nil {
		return 0, err
	}
	return held, await(ctx, "the kubelet starts the container again", func(ctx context.Context) (bool, string, error) {
		now, err := s.pods(ctx, f)
		return restarts([]corev1.Pod{pod}, now) > 0, "it has not", err
	})
}
