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

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/hack/service"
)

// leavingFaults tell relays to end, each in another way. None may leave a row to the end
// of its lease. None may publish one twice, but the first: it freezes relays, on a busy
// machine beyond their lease.
func leavingFaults() []Fault {
	return []Fault{
		{Name: "fleet made smaller in the middle of batches", Strike: scaleIn},
		{Name: "all relays evicted at once", Polite: true, Strike: evict},
		{Name: "relays replaced after a change", Polite: true, Strike: replace},
		{Name: "node drained", Polite: true, Strike: drain},
	}
}

// scaleIn freezes every relay in the middle of a batch, and lets them go on when those
// that have to leave have their signal.
func scaleIn(ctx context.Context, s *Stage) (hits int, err error) {
	f := s.Fleets[0]
	pods, err := s.pods(ctx, f)
	if err != nil {
		return 0, err
	}
	size := int32(len(pods))
	held := map[string]int{}
	for _, p := range pods {
		if held[p.Name], err = s.freezeHolding(ctx, f, p); err != nil {
			return 0, err
		}
	}
	if err := s.change(ctx, f, func(spec *v1alpha1.OutboxRelaySpec) { spec.Replicas = new(int32(1)) }); err != nil {
		return 0, err
	}
	leaving, err := s.awaitTold(ctx, f, len(pods)-1)
	if err != nil {
		return 0, err
	}
	for _, p := range pods {
		if err := signal(p, syscall.SIGCONT); err != nil {
			return 0, err
		}
	}
	for _, p := range leaving {
		hits += held[p.Name]
	}
	if err := s.awaitGone(ctx, f, leaving); err != nil {
		return 0, err
	}
	return hits, s.change(ctx, f, func(spec *v1alpha1.OutboxRelaySpec) { spec.Replicas = new(size) })
}

// awaitTold waits until that many frozen relays have been sent a SIGTERM, which they will
// notice only when they go on.
func (s *Stage) awaitTold(ctx context.Context, f *Fleet, count int) (told []corev1.Pod, err error) {
	err = await(ctx, "relays of "+f.Name+" are told to end", func(ctx context.Context) (bool, string, error) {
		pods, err := s.pods(ctx, f)
		if err != nil {
			return false, "", err
		}
		told = nil
		for _, p := range pods {
			pending, err := hasPending(p, syscall.SIGTERM)
			if err != nil {
				return false, "", err
			}
			if pending {
				told = append(told, p)
			}
		}
		return len(told) == count, fmt.Sprintf("%d of %d are", len(told), count), nil
	})
	return told, err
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

// evict asks for all relays at once, as somebody does who empties nodes. The disruption
// budget lets go of one at a time.
func evict(ctx context.Context, s *Stage) (hits int, err error) {
	for _, f := range s.Fleets {
		pods, err := s.busyPods(ctx, f)
		if err != nil {
			return hits, err
		}
		refused, errs := make([]int, len(pods)), make([]error, len(pods))
		var asking sync.WaitGroup
		for i, p := range pods {
			asking.Go(func() { refused[i], errs[i] = s.evictOne(ctx, p) })
		}
		gone := s.awaitGone(ctx, f, pods)
		asking.Wait()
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
func (s *Stage) evictOne(ctx context.Context, p corev1.Pod) (refused int, err error) {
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

// busyPods are those of the fleet, with so much work that they hold rows when they are told to end.
func (s *Stage) busyPods(ctx context.Context, f *Fleet) ([]corev1.Pod, error) {
	if err := f.producer.Burst(ctx, burst); err != nil {
		return nil, err
	}
	return s.pods(ctx, f)
}

func replace(ctx context.Context, s *Stage) (hits int, err error) {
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

// replaceRelays changes what every relay has to know, and waits until those have ended.
func (s *Stage) replaceRelays(ctx context.Context, f *Fleet, pods []corev1.Pod) error {
	if err := s.change(ctx, f, func(spec *v1alpha1.OutboxRelaySpec) { spec.BatchSize++ }); err != nil {
		return err
	}
	return s.awaitGone(ctx, f, pods)
}

func drain(ctx context.Context, s *Stage) (hits int, err error) {
	leaving, err := s.podsOfSecondNode(ctx)
	if err != nil {
		return 0, err
	}
	for f := range leaving {
		if err := f.producer.Burst(ctx, burst); err != nil {
			return 0, err
		}
	}
	drained := make(chan error, 1)
	go func() {
		_, err := s.Kubectl.Run(ctx, "drain", secondNode, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout="+patience.String())
		drained <- err
	}()
	for f, pods := range leaving {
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
