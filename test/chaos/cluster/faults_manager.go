package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const managerNamespace = "relayfleet-system"

func managerFaults() []Fault {
	return []Fault{
		{Name: "leading manager killed", Polite: true, Strike: killLeader},
		{Name: "leading manager frozen beyond its lease", Polite: true, Strike: freezeLeader},
		{Name: "leading manager cut off from API server and relays", Polite: true, Strike: isolateLeader},
		{Name: "both managers killed", Polite: true, Strike: killManagers},
	}
}

func (s *Stage) managers(ctx context.Context) ([]corev1.Pod, error) {
	var list corev1.PodList
	err := s.API.List(ctx, &list, client.InNamespace(managerNamespace), client.MatchingLabels{"app.kubernetes.io/component": "manager"})
	return list.Items, err
}

// leader is the pod of the manager that leads, and the name it leads under, which each of
// its processes has anew.
func (s *Stage) leader(ctx context.Context) (p corev1.Pod, holder string, err error) {
	var lease coordinationv1.Lease
	if err := s.API.Get(ctx, client.ObjectKey{Namespace: managerNamespace, Name: "relayfleet-controller"}, &lease); err != nil {
		return corev1.Pod{}, "", err
	}
	if lease.Spec.HolderIdentity != nil {
		holder = *lease.Spec.HolderIdentity
	}
	pods, err := s.managers(ctx)
	if err != nil {
		return corev1.Pod{}, "", err
	}
	name, _, _ := strings.Cut(holder, "_")
	for _, p := range pods {
		if p.Name == name {
			return p, holder, nil
		}
	}
	return corev1.Pod{}, "", fmt.Errorf("no manager leads: the lease is of %q", holder)
}

func (s *Stage) awaitNextLeader(ctx context.Context, before string) error {
	return await(ctx, "another manager leads", func(ctx context.Context) (bool, string, error) {
		_, now, err := s.leader(ctx)
		return now != before, "it is still " + now, err
	})
}

func killLeader(ctx context.Context, s *Stage) (hits int, err error) {
	leader, holder, err := s.leader(ctx)
	if err != nil {
		return 0, err
	}
	if err := s.kill(ctx, leader); err != nil {
		return 0, err
	}
	return 1, s.awaitNextLeader(ctx, holder)
}

// freezeLeader lets the old leader go on when the other one has done some work. It has
// to end at once: two would write over each other.
func freezeLeader(ctx context.Context, s *Stage) (hits int, err error) {
	old, holder, err := s.leader(ctx)
	if err != nil {
		return 0, err
	}
	if err := signal(old, syscall.SIGSTOP); err != nil {
		return 0, err
	}
	s.mended = time.Now() // From here on the other one can take over.
	if err := s.awaitNextLeader(ctx, holder); err != nil {
		return 0, err
	}
	if err := s.awaitOperator(ctx); err != nil {
		return 0, err
	}
	if err := signal(old, syscall.SIGCONT); err != nil {
		return 0, err
	}
	return 1, s.awaitEnded(ctx, old)
}

func (s *Stage) awaitEnded(ctx context.Context, old corev1.Pod) error {
	return await(ctx, "the old leader ends", func(ctx context.Context) (bool, string, error) {
		now, err := s.managers(ctx)
		return restarts([]corev1.Pod{old}, now) > 0, "it goes on", err
	})
}

// own are the ports of connections that a pod has begun itself; probes come to others.
const own = "32768:65535"

// isolateLeader lets no answer reach the leader, whoever it asks. The other one has to
// lead, and the old one to end by itself. The hits are packets.
func isolateLeader(ctx context.Context, s *Stage) (hits int, err error) {
	old, holder, err := s.leader(ctx)
	if err != nil {
		return 0, err
	}
	if _, err := filter(ctx, old, "-A", lossy, "-p", "tcp", "--dport", own, "-j", "DROP"); err != nil {
		return 0, err
	}
	s.mended = time.Now()
	defer func() {
		// Its container may be between two lives.
		err = errors.Join(err, await(context.WithoutCancel(ctx), "the old leader hears again", func(ctx context.Context) (bool, string, error) {
			err := endLoss(ctx, old)
			return err == nil, fmt.Sprint(err), nil
		}))
	}()
	err = await(ctx, "the leader misses answers", func(ctx context.Context) (bool, string, error) {
		hits, err = lostPackets(ctx, old) // It may have ended before the other one leads.
		return hits > 0, "it has missed none", err
	})
	if err != nil {
		return 0, err
	}
	if err := s.awaitNextLeader(ctx, holder); err != nil {
		return 0, err
	}
	if err := s.awaitOperator(ctx); err != nil {
		return 0, err
	}
	return hits, s.awaitEnded(ctx, old)
}

func killManagers(ctx context.Context, s *Stage) (hits int, err error) {
	managers, err := s.managers(ctx)
	if err != nil {
		return 0, err
	}
	for _, p := range managers {
		if err := signal(p, syscall.SIGKILL); err != nil {
			return hits, err
		}
		hits++
	}
	return hits, nil
}
