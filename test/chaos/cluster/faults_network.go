package cluster

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

const (
	// dropChain is the chain, in a pod's own network namespace, that drops packets.
	dropChain = "INPUT"
	// lossShare is far above the loss of a usable network, but low enough for connections to survive.
	lossShare = 0.2
	// minLostPackets is the number of packets that a relay has to miss.
	minLostPackets = 100
)

func networkFaults() []Fault {
	return []Fault{{Name: "every fifth packet to a relay lost", Inject: losePackets}}
}

// losePackets lets a relay of each fleet work with a network that loses packets.
func losePackets(ctx context.Context, s *System) (hits int, err error) {
	for _, f := range s.Fleets {
		pods, err := s.pods(ctx, f)
		if err != nil {
			return hits, err
		}
		lost, err := s.workWithLoss(ctx, f, pods[0])
		if err != nil {
			return hits, err
		}
		hits += lost
	}
	return hits, nil
}

// workWithLoss waits until a relay has claimed several batches while packets to it got lost.
func (s *System) workWithLoss(ctx context.Context, f *Fleet, p corev1.Pod) (lost int, err error) {
	before, err := s.claimedBatches(ctx, f, p)
	if err != nil {
		return 0, err
	}
	_, err = iptables(ctx, p, "-A", dropChain, "-m", "statistic", "--mode", "random", "--probability", fmt.Sprint(lossShare), "-j", "DROP")
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, endLoss(context.WithoutCancel(ctx), p)) }()
	if err := f.producer.Burst(ctx, burst); err != nil {
		return 0, err
	}
	err = await(ctx, "pod "+p.Name+" works although packets to it get lost", func(ctx context.Context) (bool, string, error) {
		now, err := s.claimedBatches(ctx, f, p)
		if err != nil {
			return false, "", err
		}
		lost, err = lostPackets(ctx, p)
		return now > before+2 && lost > minLostPackets, fmt.Sprintf("it has claimed %d batches and missed %d packets", now-before, lost), err
	})
	return lost, err
}

func endLoss(ctx context.Context, p corev1.Pod) error {
	_, err := iptables(ctx, p, "-F", dropChain)
	return err
}

func lostPackets(ctx context.Context, p corev1.Pod) (int, error) {
	rules, err := iptables(ctx, p, "-L", dropChain, "-v", "-x", "-n")
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(rules) {
		if fields := strings.Fields(line); len(fields) > 2 && fields[2] == "DROP" {
			return strconv.Atoi(fields[0])
		}
	}
	return 0, fmt.Errorf("nothing drops packets to pod %s", p.Name)
}

// iptables runs iptables in the pod's network namespace, so the rules end with the pod.
func iptables(ctx context.Context, p corev1.Pod, args ...string) (string, error) {
	pids, err := processes(p)
	if err != nil {
		return "", err
	}
	if len(pids) == 0 {
		return "", fmt.Errorf("pod %s has no process", p.Name)
	}
	network := "--net=/proc/" + strconv.Itoa(pids[0]) + "/ns/net"
	output, err := exec.CommandContext(ctx, "nsenter", append([]string{network, "iptables", "--wait"}, args...)...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("filter the network of pod %s: %w: %s", p.Name, err, output)
	}
	return string(output), nil
}
