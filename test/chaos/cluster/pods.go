package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

func (s *System) pods(ctx context.Context, f *Fleet) ([]corev1.Pod, error) {
	var list corev1.PodList
	err := s.API.List(ctx, &list, client.InNamespace(namespace),
		client.MatchingLabels{"app.kubernetes.io/component": "relay", "app.kubernetes.io/instance": f.Name})
	return list.Items, err
}

// containsPod compares by UID, because names can be reused.
func containsPod(pods []corev1.Pod, p corev1.Pod) bool {
	return slices.ContainsFunc(pods, func(other corev1.Pod) bool { return other.UID == p.UID })
}

// restarts counts how often the containers of pods were started again since before.
func restarts(before, now []corev1.Pod) (n int32) {
	count := func(p corev1.Pod) (n int32) {
		for _, c := range p.Status.ContainerStatuses {
			n += c.RestartCount
		}
		return n
	}
	for _, p := range now {
		for _, old := range before {
			if p.UID == old.UID {
				n += count(p) - count(old)
			}
		}
	}
	return n
}

// processes finds a pod's processes by cgroup, which also works after a forced deletion.
func processes(p corev1.Pod) ([]int, error) {
	groups, err := filepath.Glob("/proc/[0-9]*/cgroup")
	if err != nil {
		return nil, err
	}
	var found []int
	for _, group := range groups {
		text, err := os.ReadFile(group)
		if err != nil || !strings.Contains(string(text), "/pod"+string(p.UID)+"/") {
			continue // It may have ended meanwhile.
		}
		folder := filepath.Dir(group)
		name, err := os.ReadFile(filepath.Join(folder, "comm"))
		// The operator's process is relayfleet-manager, cut to 15 characters.
		if err != nil || !strings.HasPrefix(string(name), "relayfleet") {
			continue
		}
		pid, err := strconv.Atoi(filepath.Base(folder))
		if err != nil {
			return nil, err
		}
		found = append(found, pid)
	}
	return found, nil
}

func signal(p corev1.Pod, signal syscall.Signal) error {
	pids, err := processes(p)
	if err != nil {
		return err
	}
	if len(pids) == 0 {
		return fmt.Errorf("pod %s has no process", p.Name)
	}
	for _, pid := range pids {
		if err := syscall.Kill(pid, signal); err != nil && !errors.Is(err, syscall.ESRCH) {
			return fmt.Errorf("signal pod %s: %w", p.Name, err)
		}
	}
	return nil
}

// kill ends a pod's container by SIGKILL, and waits until the kubelet says so.
func (s *System) kill(ctx context.Context, p corev1.Pod) error {
	if err := signal(p, syscall.SIGKILL); err != nil {
		return err
	}
	s.repairedAt = time.Now()
	return await(ctx, "the kubelet says that pod "+p.Name+" was killed", func(ctx context.Context) (bool, string, error) {
		var now corev1.Pod
		if err := s.API.Get(ctx, client.ObjectKeyFromObject(&p), &now); err != nil {
			return false, "", err
		}
		isKilled := func(c corev1.ContainerStatus) bool {
			ended := c.LastTerminationState.Terminated
			return ended != nil && ended.ExitCode == 128+int32(syscall.SIGKILL)
		}
		return restarts([]corev1.Pod{p}, []corev1.Pod{now}) > 0 && slices.ContainsFunc(now.Status.ContainerStatuses, isKilled), "it does not", nil
	})
}

// awaitGone waits until the relays have exited, and fails if one did not release its rows.
func (s *System) awaitGone(ctx context.Context, f *Fleet, terminating []corev1.Pod) error {
	var unreleased error
	err := await(ctx, "relays of "+f.Name+" end", func(ctx context.Context) (bool, string, error) {
		now, err := s.pods(ctx, f)
		if err != nil {
			return false, "", err
		}
		for _, p := range terminating {
			if containsPod(now, p) {
				continue
			}
			leasedRows, err := s.leasedRows(ctx, f, p)
			if err != nil {
				return false, "", err
			}
			if leasedRows > 0 {
				unreleased = fmt.Errorf("pod %s has ended and left %d rows to the end of their lease", p.Name, leasedRows)
				return true, "", nil
			}
		}
		terminating = slices.DeleteFunc(slices.Clone(terminating), func(p corev1.Pod) bool { return !containsPod(now, p) })
		return len(terminating) == 0, fmt.Sprintf("%d are still there", len(terminating)), nil
	})
	return errors.Join(err, unreleased)
}
