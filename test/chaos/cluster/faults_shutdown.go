package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// shutdownFaults terminate relays in different ways. No relay may leave a leased row behind. Only
// scaleIn may cause duplicates: on a busy machine it freezes relays beyond their lease.
func shutdownFaults() []Fault {
	return []Fault{
		{Name: "fleet made smaller in the middle of batches", Inject: scaleIn},
		{Name: "all relays evicted at once", Graceful: true, Inject: evict},
		{Name: "relays replaced after a change", Graceful: true, Inject: replace},
		{Name: "node drained", Graceful: true, Inject: drain},
	}
}

// scaleIn freezes every relay in mid-batch, scales in, and resumes the relays once SIGTERM is
// pending.
func scaleIn(ctx context.Context, s *System) (hits int, err error) {
	f := s.Fleets[0]
	pods, err := s.pods(ctx, f)
	if err != nil {
		return 0, err
	}
	size := int32(len(pods))
	held := map[string]int{}
	for _, p := range pods {
		held[p.Name], err = s.freezeWithClaims(ctx, f, p)
		if err != nil {
			return 0, err
		}
	}
	if err := s.change(ctx, f, func(spec *v1beta1.OutboxRelaySpec) { spec.Replicas = new(int32(1)) }); err != nil {
		return 0, err
	}
	terminating, err := s.awaitPendingSIGTERM(ctx, f, len(pods)-1)
	if err != nil {
		return 0, err
	}
	for _, p := range pods {
		if err := signal(p, syscall.SIGCONT); err != nil {
			return 0, err
		}
	}
	for _, p := range terminating {
		hits += held[p.Name]
	}
	if err := s.awaitGone(ctx, f, terminating); err != nil {
		return 0, err
	}
	return hits, s.change(ctx, f, func(spec *v1beta1.OutboxRelaySpec) { spec.Replicas = new(size) })
}

// awaitPendingSIGTERM waits until count frozen relays have a pending SIGTERM.
func (s *System) awaitPendingSIGTERM(ctx context.Context, f *Fleet, count int) (signalled []corev1.Pod, err error) {
	err = await(ctx, "relays of "+f.Name+" have a pending SIGTERM", func(ctx context.Context) (bool, string, error) {
		pods, err := s.pods(ctx, f)
		if err != nil {
			return false, "", err
		}
		signalled = nil
		for _, p := range pods {
			pending, err := hasPending(p, syscall.SIGTERM)
			if err != nil {
				return false, "", err
			}
			if pending {
				signalled = append(signalled, p)
			}
		}
		return len(signalled) == count, fmt.Sprintf("%d of %d are", len(signalled), count), nil
	})
	return signalled, err
}

// hasPending tells whether a frozen process has been sent a signal.
func hasPending(p corev1.Pod, signal syscall.Signal) (bool, error) {
	pids, err := processes(p)
	if err != nil || len(pids) == 0 {
		return false, err
	}
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pids[0]))
	if err != nil {
		return false, err
	}
	_, mask, _ := strings.Cut(string(status), "ShdPnd:")
	mask, _, _ = strings.Cut(strings.TrimSpace(mask), "\n")
	pending, err := strconv.ParseUint(mask, 16, 64)
	return pending>>(signal-1)&1 == 1, err
}

// evict evicts all relays at once. The disruption budget must admit one at a time.
func evict(ctx context.Context, s *System) (hits int, err error) {
	for _, f := range s.Fleets {
		pods, err := s.busyPods(ctx, f)
		if err != nil {
			return hits, err
		}
		refused, errs := make([]int, len(pods)), make([]error, len(pods))
		var evictions sync.WaitGroup
		for i, p := range pods {
			evictions.Go(func() { refused[i], errs[i] = s.evictOne(ctx, p) })
		}
		gone := s.awaitGone(ctx, f, pods)
		evictions.Wait()
		if err := errors.Join(gone, errors.Join(errs...)); err != nil {
			return hits, err
		}
		if slices.Max(refused) == 0 {
			return hits, fmt.Errorf("all relays of %s were evicted at once: their disruption budget was not asked", f.Name)
		}
		hits += len(pods)
	}
	return hits, nil
}

// evictOne asks until the budget allows it, and counts the refusals.
func (s *System) evictOne(ctx context.Context, p corev1.Pod) (refused int, err error) {
	eviction := &policyv1.Eviction{ObjectMeta: metav1.ObjectMeta{Namespace: p.Namespace, Name: p.Name}}
	for {
		err := s.API.SubResource("eviction").Create(ctx, &p, eviction.DeepCopy())
		if !apierrors.IsTooManyRequests(err) {
			return refused, err
		}
		refused++
		if err := service.Sleep(ctx, time.Second); err != nil {
			return refused, err
		}
	}
}

// busyPods commits a burst, so that the returned pods hold rows when they are terminated.
func (s *System) busyPods(ctx context.Context, f *Fleet) ([]corev1.Pod, error) {
	if err := f.producer.Burst(ctx, burst); err != nil {
		return nil, err
	}
	return s.pods(ctx, f)
}

func replace(ctx context.Context, s *System) (hits int, err error) {
	for _, f := range s.Fleets {
		pods, err := s.busyPods(ctx, f)
		if err != nil {
			return hits, err
		}
		if err := s.replaceRelays(ctx, f, pods); err != nil {
			return hits, err
		}
		hits += len(pods)
	}
	return hits, nil
}

// replaceRelays triggers a rollout and waits until the given pods are gone.
func (s *System) replaceRelays(ctx context.Context, f *Fleet, pods []corev1.Pod) error {
	if err := s.change(ctx, f, func(spec *v1beta1.OutboxRelaySpec) { spec.BatchSize++ }); err != nil {
		return err
	}
	return s.awaitGone(ctx, f, pods)
}

func drain(ctx context.Context, s *System) (hits int, err error) {
	terminating, err := s.podsOfSecondNode(ctx)
	if err != nil {
		return 0, err
	}
	for f := range terminating {
		if err := f.producer.Burst(ctx, burst); err != nil {
			return 0, err
		}
	}
	drained := make(chan error, 1)
	go func() {
		_, err := s.Kubectl.Run(ctx, "drain", secondNode, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout="+waitTimeout.String())
		drained <- err
	}()
	for f, pods := range terminating {
		if err := s.awaitGone(ctx, f, pods); err != nil {
			return 0, errors.Join(err, <-drained)
		}
		hits += len(pods)
	}
	if err := <-drained; err != nil {
		return 0, err
	}
	_, err = s.Kubectl.Run(ctx, "uncordon", secondNode)
	return hits, err
}
