package backlog

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// fakeCluster fakes both the cache (List only) and the relays (Reader).
type fakeCluster struct {
	client.Reader
	relays []v1beta1.OutboxRelay
	pods   map[types.UID][]corev1.Pod
	// respond is keyed by relay address.
	respond map[string]func(context.Context) (report.Report, error)
}

func (c *fakeCluster) List(_ context.Context, list client.ObjectList, options ...client.ListOption) error {
	switch list := list.(type) {
	case *v1beta1.OutboxRelayList:
		list.Items = c.relays
	case *corev1.PodList:
		var o client.ListOptions
		o.ApplyOptions(options)
		for uid, pods := range c.pods {
			if o.LabelSelector.Matches(labelsOf(uid)) {
				list.Items = append([]corev1.Pod(nil), pods...)
			}
		}
	}
	return nil
}

func (c *fakeCluster) Read(ctx context.Context, address string) (report.Report, error) {
	return c.respond[address](ctx)
}

type labelsOf types.UID

func (l labelsOf) Has(name string) bool              { return name == resources.LabelResource }
func (l labelsOf) Get(string) string                 { return string(l) }
func (l labelsOf) Lookup(name string) (string, bool) { return string(l), l.Has(name) }

func newFakeCluster() *fakeCluster {
	return &fakeCluster{pods: map[types.UID][]corev1.Pod{}, respond: map[string]func(context.Context) (report.Report, error){}}
}

// fleet adds an OutboxRelay. Each of its relays responds by calling do with a healthy report.
func (c *fakeCluster) fleet(namespace, name string, size int, do func(context.Context, report.Report) (report.Report, error)) types.UID {
	uid := types.UID(namespace + "-" + name)
	c.relays = append(c.relays, v1beta1.OutboxRelay{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name, UID: uid}})
	for i := range size {
		pod := corev1.Pod{ObjectMeta: metav1.ObjectMeta{
			Namespace: namespace, Name: fmt.Sprintf("%s-%d", name, i), UID: types.UID(fmt.Sprintf("%s-%03d", uid, i)),
			Labels:          map[string]string{"pod-template-hash": "1"},
			OwnerReferences: []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "ReplicaSet", Name: name + "-relay-1", Controller: new(true)}},
		}}
		pod.Status = corev1.PodStatus{
			Phase: corev1.PodRunning, PodIP: fmt.Sprintf("10.%d.%d.%d", len(c.relays)/250, len(c.relays)%250, i),
			Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}},
		}
		c.pods[uid] = append(c.pods[uid], pod)
		ok := report.Health{Code: problem.OK}
		own := report.Report{
			Version: report.Version, Namespace: namespace, Resource: string(uid), Pod: string(pod.UID),
			State: report.Running, Database: ok, Schema: ok, Broker: ok, Backlog: &report.Backlog{},
		}
		c.respond[pod.Status.PodIP+":8080"] = func(ctx context.Context) (report.Report, error) { return do(ctx, own) }
	}
	return uid
}

// run starts a poller and discards its reconcile triggers.
func (c *fakeCluster) run(t *testing.T, interval time.Duration) (p *Poller, stop func()) {
	t.Helper()
	p, err := New(Options{Client: c, Reader: c, Interval: interval})
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { assert.NoError(t, p.Start(ctx)) })
	running.Go(func() {
		for {
			select {
			case <-p.Triggers():
			case <-ctx.Done():
				return
			}
		}
	})
	return p, func() { cancel(); running.Wait() }
}

func respond(ctx context.Context, r report.Report) (report.Report, error) {
	return r, sleep(ctx, 5*time.Millisecond)
}

func hang(ctx context.Context, r report.Report) (report.Report, error) {
	_ = sleep(ctx, readTimeout)
	return r, ErrUnreachable
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ErrUnreachable
	}
}

// Hanging requests far outnumber the permits. Responsive fleets are still polled on time, in the
// same namespace and in others.
func TestHangingRelaysDoNotDelayOthers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const interval = 15 * time.Second
		c := newFakeCluster()
		for i := range 400 {
			c.fleet("faulty", fmt.Sprint("slow-", i), subsetSize, hang)
		}
		quick := []types.UID{c.fleet("faulty", "quick", 3, respond), c.fleet("other", "quick", 3, respond)}
		partly := c.fleet("third", "partly", 3, func(ctx context.Context, r report.Report) (report.Report, error) {
			if strings.HasSuffix(r.Pod, "1") {
				return hang(ctx, r)
			}
			return respond(ctx, r)
		})
		p, stop := c.run(t, interval)
		defer stop()
		time.Sleep(2 * interval)
		for range 10 * 15 {
			for _, uid := range append(quick, partly) {
				require.LessOrEqual(t, time.Since(p.Observation(time.Now(), uid).At), interval+readTimeout+time.Second, uid)
			}
			time.Sleep(time.Second)
		}
	})
}

// Like the previous test, but over real connections.
func TestFaultyRelaysDoNotBlockOthers(t *testing.T) {
	t.Parallel()
	const interval = 10 * time.Second
	elsewhere := serve(t, func(http.ResponseWriter, *http.Request) { t.Error("a redirect was followed") })
	faulty := []string{
		serve(t, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }),
		serve(t, func(w http.ResponseWriter, r *http.Request) {
			for r.Context().Err() == nil {
				_, _ = w.Write([]byte(" "))
				_ = http.NewResponseController(w).Flush()
				_ = sleep(r.Context(), 100*time.Millisecond)
			}
		}),
		serve(t, func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, "http://"+elsewhere, http.StatusFound)
		}),
		serve(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte(strings.Repeat("x", 1<<20))) }),
	}
	reader := NewHTTPReader()
	c := newFakeCluster()
	for i := range 399 {
		c.fleet("shop", fmt.Sprint("faulty-", i), subsetSize, func(ctx context.Context, _ report.Report) (report.Report, error) {
			return reader.Read(ctx, faulty[i%len(faulty)])
		})
	}
	var mu sync.Mutex
	reported := report.Report{}
	healthy := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		data, err := report.Encode(reported)
		assert.NoError(t, err)
		_, _ = w.Write(data)
	})
	uid := c.fleet("shop", "healthy", 1, func(ctx context.Context, own report.Report) (report.Report, error) {
		mu.Lock()
		reported = own
		mu.Unlock()
		return reader.Read(ctx, healthy)
	})
	p, stop := c.run(t, interval)
	defer stop()
	// Only progress is checked here. The previous test checks timing, on a fake clock.
	last := time.Now()
	for range 2 {
		require.Eventually(t, func() bool {
			o := p.Observation(time.Now(), uid)
			return len(o.Responses) == 1 && o.Responses[0].At.After(last)
		}, 2*time.Minute, 20*time.Millisecond)
		last = time.Now()
	}
}

// An unhealthy relay is found and then polled until it recovers. Rates of unpolled relays are
// extrapolated.
func TestLargeFleetIsPolledInSubsets(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const interval, size = 15 * time.Second, 100
		var mu sync.Mutex
		var requests int
		broken := true
		c := newFakeCluster()
		uid := c.fleet("shop", "large", size, func(_ context.Context, r report.Report) (report.Report, error) {
			mu.Lock()
			defer mu.Unlock()
			requests++
			r.Rates.Published = 600
			if broken && strings.HasSuffix(r.Pod, "-077") {
				r.Rates.Published, r.Broker.Code = 0, problem.Unreachable
			}
			return r, nil
		})
		p, stop := c.run(t, interval)
		defer stop()
		countUnhealthy := func() int {
			n := 0
			for _, a := range p.Observation(time.Now(), uid).Responses {
				if a.Report.Broker.Code == problem.Unreachable {
					n++
				}
			}
			return n
		}

		// No time may pass here, because the second poll comes after a random delay.
		synctest.Wait()
		o := p.Observation(time.Now(), uid)
		require.Len(t, o.Responses, subsetSize)
		require.Equal(t, size, o.Running)
		require.Equal(t, size-subsetSize, o.Unpolled)
		require.InDelta(t, 600*size, o.Rates().Published, 600)

		time.Sleep(size / maxUnhealthy * interval)
		for range 20 {
			require.Equal(t, 1, countUnhealthy())
			require.EqualValues(t, 600*(size-1), p.Observation(time.Now(), uid).Rates().Published)
			time.Sleep(interval)
		}
		mu.Lock()
		broken = false
		previous := requests
		mu.Unlock()
		time.Sleep(interval)
		synctest.Wait() // A poll can be due at this very instant.
		require.Zero(t, countUnhealthy())
		mu.Lock()
		require.LessOrEqual(t, requests-previous, 2*subsetSize)
		mu.Unlock()
	})
}

func TestUnreadyPodsArePolledFirst(t *testing.T) {
	t.Parallel()
	c := newFakeCluster()
	pods := c.pods[c.fleet("shop", "large", 50, respond)]
	known := map[types.UID]relay{}
	for i := range pods {
		known[pods[i].UID] = relay{polledAt: time.Unix(int64(i), 0)}
	}
	for _, i := range []int{20, 49} {
		pods[i].Status.Conditions[0].Status = corev1.ConditionFalse
	}
	var names []string
	for _, pod := range chooseSubset(pods, known) {
		names = append(names, strings.TrimPrefix(pod.Name, "large-"))
	}
	require.Equal(t, strings.Fields("20 49 0 1 2 3 4 5 6 7 8 9 10 11 12 13"), names)
}

func TestPollIntervalBounds(t *testing.T) {
	t.Parallel()
	_, err := New(Options{Interval: MinInterval - 1})
	require.EqualError(t, err, "poll interval 4.999999999s: the minimum is 5s")
	p, err := New(Options{Interval: 15 * time.Second})
	require.NoError(t, err)
	require.Equal(t, 45*time.Second, p.MaxSampleAge())
	for range 100 {
		require.LessOrEqual(t, p.jittered(), 15*time.Second)
		require.GreaterOrEqual(t, p.jittered(), 13*time.Second)
	}
}
