package cluster

import (
	"context"
	"errors"
	"syscall"

	corev1 "k8s.io/api/core/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

// repair cleans up after an injection that failed halfway.
func (s *System) repair(ctx context.Context) error {
	errs := []error{s.cluster(ctx, "start", "kube-apiserver"), s.cluster(ctx, "start", "kubelet-second")}
	errs = append(errs, await(ctx, "the API server answers", func(ctx context.Context) (bool, string, error) {
		_, err := s.managers(ctx)
		return true, "", err
	}))
	_, err := s.Kubectl.Run(ctx, "uncordon", secondNode)
	errs = append(errs, err, s.writeSecret(ctx, s.password), s.thaw(ctx))
	errs = append(errs, s.change(ctx, s.Fleets[0], func(spec *v1beta1.OutboxRelaySpec) { spec.Replicas = new(int32(3)) }))
	return errors.Join(errs...)
}

// thaw sends SIGCONT to every relay and manager.
func (s *System) thaw(ctx context.Context) error {
	all, err := s.managers(ctx)
	errs := []error{err}
	for _, f := range s.Fleets {
		pods, err := s.pods(ctx, f)
		all, errs = append(all, pods...), append(errs, err)
	}
	hasEnded := func(p corev1.Pod) bool { pids, err := processes(p); return err == nil && len(pids) == 0 }
	for _, p := range all {
		if !hasEnded(p) {
			errs = append(errs, signal(p, syscall.SIGCONT))
		}
	}
	return errors.Join(errs...)
}
