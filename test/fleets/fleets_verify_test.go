//go:build verify

//verify:check operator/fleets

package fleets

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

const (
	pollInterval = 15 * time.Second
	waitTimeout  = 10 * time.Minute
	metrics      = "127.0.0.1:9090"

	// These limits do not depend on the machine's speed.
	maxMegabytes         = 200
	maxSteadyWrites      = 0.2
	maxFluctuatingWrites = 2.
)

// result is a line of the table.
type result struct {
	resources int
	// steady and fluctuating are status writes per object and minute.
	steady, fluctuating float64
	reconciles          float64
	cpuPercent          float64
	megabytes           int
	maxPollGap          time.Duration
	decisions           []time.Duration
}

func TestFleets(t *testing.T) {
	c := startCluster(t)
	f := &scaleTest{cluster: c, relays: serveRelays(t), decided: map[types.UID]chan struct{}{}}
	c.bind(t.Context(), t, f.relays.register)
	f.watch(t.Context(), t)
	table := []string{"resources  writes per object and minute  reconciles  CPU  MB resident     poll gap  decided after s"}
	table = append(table, "             steady  fluctuating             per s    %         most       s, most     p50  p99  max")
	for _, size := range sizes(t) {
		t.Run(strconv.Itoa(size), func(t *testing.T) {
			m := f.measure(t, size)
			table = append(table, m.String())
			assert.Less(t, m.megabytes, maxMegabytes, "MB resident")
			assert.LessOrEqual(t, m.steady, maxSteadyWrites, "writes per steady object and minute")
			assert.LessOrEqual(t, m.fluctuating, maxFluctuatingWrites, "writes per fluctuating object and minute")
			assert.LessOrEqual(t, m.maxPollGap, 2*pollInterval, "between two polls of a relay")
			assert.LessOrEqual(t, slices.Max(m.decisions), 2*pollInterval, "until a decision")
		})
	}
	t.Log("\n" + strings.Join(table, "\n"))
}

func sizes(t *testing.T) []int {
	t.Helper()
	var list []int
	for word := range strings.SplitSeq(cmp.Or(os.Getenv("FLEETS"), "1,100,1000"), ",") {
		n, err := strconv.Atoi(word)
		require.NoError(t, err, "FLEETS")
		list = append(list, n)
	}
	return list
}

// window is how long writes are counted.
func window(t *testing.T) time.Duration {
	t.Helper()
	d, err := time.ParseDuration(cmp.Or(os.Getenv("FLEETS_WINDOW"), "2m"))
	require.NoError(t, err, "FLEETS_WINDOW")
	return d
}

// scaleTest is all resources of the run.
type scaleTest struct {
	*cluster
	relays *relays
	all    []*v1beta1.OutboxRelay

	mu sync.Mutex
	// ready marks the resources with one desired and one ready relay.
	ready map[types.UID]bool
	// decided has channels that are closed when a resource's desired replicas reach two.
	decided map[types.UID]chan struct{}
}

// measure adds resources up to that number and runs a new manager over all of them.
func (f *scaleTest) measure(t *testing.T, size int) result {
	t.Helper()
	manager := f.startManager(t)
	f.grow(t, size)
	f.awaitSteadyState(t)
	f.endManager(t, manager)

	// A restart measures the memory of a manager that lists all resources at once.
	manager = f.restartManager(t)
	f.awaitSteadyState(t)
	m := result{resources: size}
	f.relays.resetPollGap()
	before := f.reconciles(t) // Authentication causes writes that must not be counted.
	log, cpu, begin := f.auditOffset(t), processorTime(t, manager), time.Now()
	time.Sleep(window(t))
	minutes := time.Since(begin).Minutes()
	status, others := f.writes(t, log)
	m.reconciles = (f.reconciles(t) - before) / minutes / 60
	m.cpuPercent = 100 * (processorTime(t, manager) - cpu).Minutes() / minutes
	m.maxPollGap = f.relays.resetPollGap()
	delete(others, "update leases") // One for the whole manager.
	delete(others, "create events") // Of relays that a busy machine has kept from answering.
	require.Empty(t, others, "a steady state writes status alone")
	for i, o := range f.all {
		if isFluctuating(i) {
			m.fluctuating += float64(status[o.Name]) / minutes / float64(size/2)
		} else {
			m.steady += float64(status[o.Name]) / minutes / float64(size-size/2)
		}
	}
	m.decisions = f.bursts(t)
	m.megabytes = peakResident(t, manager)
	f.endManager(t, manager)
	return m
}

func isFluctuating(i int) bool { return i%2 == 1 }

func (f *scaleTest) startManager(t *testing.T) *exec.Cmd {
	t.Helper()
	return f.run(t, os.Getenv("RELAYFLEET"), "manager", "--kubeconfig="+f.manager, "--relay-image=relayfleet:test",
		"--poll-interval="+pollInterval.String(), "--metrics-bind-address="+metrics, "--health-probe-bind-address=0")
}

// restartManager returns when the new manager has applied each fleet's Deployment, which it does
// once after every start. The statuses do not show that, because they are ready already.
func (f *scaleTest) restartManager(t *testing.T) *exec.Cmd {
	t.Helper()
	log, begin := f.auditOffset(t), time.Now()
	manager := f.startManager(t)
	for applied := 0; applied < len(f.all); time.Sleep(2 * time.Second) {
		require.Less(t, time.Since(begin), waitTimeout, "%d Deployments are applied", applied)
		_, others := f.writes(t, log)
		applied = others["patch deployments"]
	}
	t.Logf("the first pass over all fleets took %.0f s", time.Since(begin).Seconds())
	return manager
}

func (f *scaleTest) endManager(t *testing.T, manager *exec.Cmd) {
	t.Helper()
	require.NoError(t, manager.Process.Signal(os.Interrupt))
	require.NoError(t, manager.Wait())
}

func (f *scaleTest) grow(t *testing.T, size int) {
	t.Helper()
	for i := len(f.all); i < size; i++ {
		o := &v1beta1.OutboxRelay{
			ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: fmt.Sprintf("orders-%04d", i)},
			Spec: v1beta1.OutboxRelaySpec{
				Table: "outbox", Topic: "orders", Ordering: v1beta1.Ordering{Mode: v1beta1.OrderingNone},
				Database: v1beta1.Database{URIFrom: v1beta1.SecretSource{SecretKeyRef: v1beta1.KeyReference{Name: "database", Key: "uri"}}},
				Kafka:    v1beta1.Kafka{BootstrapServers: []string{"kafka:9092"}},
				// Decided at the first report that asks for it, and back soon after.
				Scaling: v1beta1.Scaling{
					MaxReplicas: 2, ScaleUpWindowSeconds: new(int32(0)), ScaleDownWindowSeconds: 30, CooldownSeconds: new(int32(0)),
					OnIneffectiveScaleUp: v1beta1.IneffectiveIgnore,
				},
			},
		}
		require.NoError(t, f.admin.Create(t.Context(), o))
		if isFluctuating(i) {
			f.relays.set(o.UID, fluctuating)
		}
		f.all = append(f.all, o)
	}
}

func (f *scaleTest) watch(ctx context.Context, t *testing.T) {
	t.Helper()
	f.ready = map[types.UID]bool{}
	list, err := f.admin.Watch(ctx, &v1beta1.OutboxRelayList{}, client.InNamespace(namespace))
	require.NoError(t, err)
	go func() {
		for event := range list.ResultChan() {
			if o, isRelay := event.Object.(*v1beta1.OutboxRelay); isRelay {
				f.observe(o)
			}
		}
	}()
}

func (f *scaleTest) observe(o *v1beta1.OutboxRelay) {
	f.mu.Lock()
	defer f.mu.Unlock()
	s := o.Status
	known := meta.IsStatusConditionTrue(s.Conditions, v1beta1.ConditionBacklogKnown)
	f.ready[o.UID] = known && s.Scaling != nil && *s.Scaling.DesiredReplicas == 1 && s.ReadyReplicas != nil && *s.ReadyReplicas == 1
	if decided, awaited := f.decided[o.UID]; awaited && s.Scaling != nil && *s.Scaling.DesiredReplicas == 2 {
		close(decided)
		delete(f.decided, o.UID)
	}
}

// awaitSteadyState waits until every fleet has one relay, and for two polls more.
func (f *scaleTest) awaitSteadyState(t *testing.T) {
	t.Helper()
	require.Eventually(t, func() bool {
		f.mu.Lock()
		defer f.mu.Unlock()
		for _, o := range f.all {
			if !f.ready[o.UID] {
				return false
			}
		}
		return true
	}, waitTimeout, time.Second)
	time.Sleep(2 * pollInterval)
}

// bursts raises one backlog after another and returns the sorted times until each scale-out
// decision.
func (f *scaleTest) bursts(t *testing.T) []time.Duration {
	t.Helper()
	var mu sync.Mutex
	var took []time.Duration
	var waiting sync.WaitGroup
	for _, i := range rand.Perm(len(f.all))[:min(len(f.all), 100)] {
		o := f.all[i]
		decided := make(chan struct{})
		f.mu.Lock()
		f.decided[o.UID] = decided
		f.mu.Unlock()
		f.relays.set(o.UID, burst)
		waiting.Go(func() {
			begin := time.Now()
			select {
			case <-decided:
			case <-time.After(time.Minute):
			}
			mu.Lock()
			took = append(took, time.Since(begin))
			mu.Unlock()
			f.relays.set(o.UID, steady)
		})
		time.Sleep(300 * time.Millisecond)
	}
	waiting.Wait()
	slices.Sort(took)
	f.awaitSteadyState(t) // A backlog that moves may keep the second relay.
	for i, o := range f.all {
		if isFluctuating(i) {
			f.relays.set(o.UID, fluctuating)
		}
	}
	return took
}

func (m result) String() string {
	at := func(percent int) float64 { return m.decisions[(len(m.decisions)-1)*percent/100].Seconds() }
	return fmt.Sprintf("%9d %10.2f %7.2f %22.1f %4.0f %12d %13.1f %7.1f %4.1f %4.1f", m.resources, m.steady, m.fluctuating,
		m.reconciles, m.cpuPercent, m.megabytes, m.maxPollGap.Seconds(), at(50), at(99), at(100))
}

// reconciles is how many passes over a resource the manager has made.
func (f *scaleTest) reconciles(t *testing.T) float64 {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+metrics+"/metrics", nil)
	require.NoError(t, err)
	request.Header.Set("Authorization", "Bearer "+f.token)
	reader := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}}
	response, err := reader.Do(request)
	require.NoError(t, err)
	defer response.Body.Close()
	require.Equal(t, http.StatusOK, response.StatusCode)
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	var sum float64
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, "controller_runtime_reconcile_total{controller=\"outboxrelay\"") {
			n, err := strconv.ParseFloat(strings.TrimSpace(line[strings.LastIndex(line, " ")+1:]), 64)
			require.NoError(t, err)
			sum += n
		}
	}
	return sum
}

// peakResident is the most memory that the process has had, in MB.
func peakResident(t *testing.T, process *exec.Cmd) int {
	t.Helper()
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", process.Process.Pid))
	require.NoError(t, err)
	_, after, found := strings.Cut(string(text), "VmHWM:")
	require.True(t, found)
	kilobytes, err := strconv.Atoi(strings.Fields(after)[0])
	require.NoError(t, err)
	return kilobytes / 1024
}

// processorTime is what the process has used, at the kernel's 100 ticks a second.
func processorTime(t *testing.T, process *exec.Cmd) time.Duration {
	t.Helper()
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", process.Process.Pid))
	require.NoError(t, err)
	fields := strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:]))
	var ticks int
	for _, field := range fields[11:13] {
		n, err := strconv.Atoi(field)
		require.NoError(t, err)
		ticks += n
	}
	return time.Duration(ticks) * 10 * time.Millisecond
}
