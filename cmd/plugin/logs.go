package plugin

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// parallelLogReads is how many pod logs are read at once, except with --follow.
const parallelLogReads = 8

type logFlags struct {
	follow, previous bool
	since            time.Duration
	tail             int64
}

func newLogs(connect connector) *cobra.Command {
	var f logFlags
	c := &cobra.Command{
		Use:     "logs NAME",
		Short:   "Prints the logs of all relays of a fleet, merged by time",
		Example: `  kubectl relayfleet logs orders -n shop --since 10m --follow`,
		Args:    needsFleetName,
		RunE: func(c *cobra.Command, args []string) error {
			options, err := f.options()
			if err != nil {
				return err
			}
			cluster, key, err := connect.toFleet(args[0])
			if err != nil {
				return err
			}
			relay, err := cluster.Get(c.Context(), key)
			if err != nil {
				return err
			}
			logs := &relayLogs{
				cluster:  cluster,
				selector: fleet.PodSelector(relay).String(),
				options:  options,
				out:      c.OutOrStdout(),
				notes:    c.ErrOrStderr(),
			}
			if f.follow {
				return logs.follow(c.Context())
			}
			return logs.printMerged(c.Context())
		},
	}
	c.Flags().BoolVarP(&f.follow, "follow", "f", false, "keep printing, also for relays that start later")
	c.Flags().DurationVar(&f.since, "since", 0, "print only lines newer than this, such as 10m (default: all)")
	c.Flags().Int64Var(&f.tail, "tail", -1, "print only this many of the last lines of each relay; -1 prints all")
	c.Flags().BoolVarP(&f.previous, "previous", "p", false, "print the logs from before each relay's last restart")
	return c
}

func (f logFlags) options() (corev1.PodLogOptions, error) {
	options := corev1.PodLogOptions{Container: resources.ContainerName, Timestamps: true, Follow: f.follow, Previous: f.previous}
	switch {
	case f.follow && f.previous:
		return options, errors.New("--previous prints logs that have ended, so it cannot be combined with --follow")
	case f.since < 0:
		return options, fmt.Errorf("--since must be positive, not %s", f.since)
	case f.tail < -1:
		return options, fmt.Errorf("--tail must be at least -1, not %d", f.tail)
	}
	if f.since > 0 {
		options.SinceSeconds = new(int64(math.Ceil(f.since.Seconds())))
	}
	if f.tail >= 0 {
		options.TailLines = &f.tail
	}
	return options, nil
}

// relayLogs prints the logs of the pods that selector selects in the cluster's namespace.
type relayLogs struct {
	cluster    *fleet.Cluster
	selector   string
	options    corev1.PodLogOptions
	out, notes io.Writer
}

type logLine struct {
	pod, text string
	time      time.Time
}

func (l logLine) writeTo(w io.Writer) error {
	_, err := fmt.Fprintf(w, "[%s] %s\n", l.pod, printableWithLayout(l.text))
	return err
}

func (l *relayLogs) pods(ctx context.Context) ([]corev1.Pod, error) {
	list, err := l.cluster.Kubernetes.CoreV1().Pods(l.cluster.Namespace).List(ctx, metav1.ListOptions{LabelSelector: l.selector})
	if err != nil {
		return nil, l.cluster.Explain(err)
	}
	return list.Items, nil
}

// printMerged prints the relays' logs, merged by time. If some cannot be read, it prints the rest
// and then returns the errors.
func (l *relayLogs) printMerged(ctx context.Context) error {
	pods, err := l.pods(ctx)
	if err != nil {
		return err
	}
	pods = slices.DeleteFunc(pods, func(pod corev1.Pod) bool { return !containerHasLog(fleet.RelayContainer(&pod), l.options.Previous) })
	switch {
	case len(pods) == 0 && l.options.Previous:
		return errors.New("no relay of this fleet has restarted, so there is no previous log")
	case len(pods) == 0:
		return errors.New("this fleet is suspended or its relays have not started, so there is no log: " +
			"`kubectl relayfleet status` says why")
	}
	lines, problems := make([][]logLine, len(pods)), make([]error, len(pods))
	var reads errgroup.Group
	reads.SetLimit(parallelLogReads)
	for i := range pods {
		reads.Go(func() error {
			problems[i] = l.read(ctx, pods[i].Name, l.options, func(line logLine) { lines[i] = append(lines[i], line) })
			if apierrors.IsForbidden(problems[i]) {
				return problems[i] // It is the same for every relay.
			}
			return nil
		})
	}
	if err := reads.Wait(); err != nil {
		return err
	}
	merged := slices.Concat(lines...)
	slices.SortStableFunc(merged, func(a, b logLine) int { return a.time.Compare(b.time) })
	for _, line := range merged {
		if err := line.writeTo(l.out); err != nil {
			return err
		}
	}
	return errors.Join(slices.DeleteFunc(problems, apierrors.IsNotFound)...) // A fleet may shrink at any time.
}

func containerHasLog(status corev1.ContainerStatus, previous bool) bool {
	hasRestarted := status.LastTerminationState.Terminated != nil
	if previous {
		return hasRestarted
	}
	return hasRestarted || status.State.Running != nil || status.State.Terminated != nil
}

// read calls handle for each line of a pod's log. A line without the kubelet's timestamp gets that
// of the line before.
func (l *relayLogs) read(ctx context.Context, pod string, options corev1.PodLogOptions, handle func(logLine)) error {
	stream, err := l.cluster.Kubernetes.CoreV1().Pods(l.cluster.Namespace).GetLogs(pod, &options).Stream(ctx)
	if err != nil {
		return l.cluster.Explain(fmt.Errorf("read the log of %s: %w", pod, err))
	}
	defer func() { _ = stream.Close() }() // It was only read.
	line := logLine{pod: pod}
	for reader := bufio.NewReader(stream); ; {
		text, err := reader.ReadString('\n')
		if err != nil && !errors.Is(err, io.EOF) {
			return fmt.Errorf("read the log of %s: %w", pod, err)
		}
		if text == "" {
			return nil
		}
		line.text = strings.TrimRight(text, "\r\n")
		stamp, rest, _ := strings.Cut(line.text, " ")
		if at, err := time.Parse(time.RFC3339Nano, stamp); err == nil {
			line.time, line.text = at, rest
		}
		handle(line)
	}
}
