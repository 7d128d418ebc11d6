package backlog

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/report"
)

const (
	// MinInterval is the minimum of Options.Interval.
	MinInterval = 5 * time.Second
	// validIntervals is how many intervals a report stays valid.
	validIntervals = 3
	// startUpTime is how long a healthy relay may take to serve its report, or to take a first sample.
	startUpTime = 30 * time.Second
	// tick is how often the poller checks for fleets that are due.
	tick = 500 * time.Millisecond
	// maxRequests bounds concurrent requests across all fleets, and so the memory that oversized
	// responses can use.
	maxRequests = 256
	// jitterPercent spreads the polls of fleets that were created together.
	jitterPercent = 10
)

// Reader reads one relay's report; errors wrap the errors of this package.
type Reader interface {
	Read(ctx context.Context, address string) (report.Report, error)
}

// Options configure a Poller.
type Options struct {
	// Client reads resources and pods, from a cache.
	Client client.Reader
	Reader Reader
	// Interval is the time between two polls of a fleet, at least MinInterval.
	Interval time.Duration
	Log      logr.Logger
}

// Poller polls the relays of all fleets.
type Poller struct {
	client   client.Reader
	reader   Reader
	interval time.Duration
	log      logr.Logger
	limiter  *fairLimiter
	wake     chan event.TypedGenericEvent[types.NamespacedName]

	mu struct {
		sync.Mutex
		// fleets is keyed by OutboxRelay UID.
		fleets map[types.UID]*fleet
	}
}

// fleet is the poll state of one OutboxRelay, guarded by the poller's mutex.
type fleet struct {
	due time.Time
	// extra is the time of the additional poll that PollAfterNextSample has requested, or zero.
	extra    time.Time
	polling  bool
	polledAt time.Time
	// relays holds the pods that were running at the last poll.
	relays map[types.UID]relay
}

// New returns a poller, or an error if the interval is below MinInterval.
func New(o Options) (*Poller, error) {
	if o.Interval < MinInterval {
		return nil, fmt.Errorf("poll interval %s: the minimum is %s", o.Interval, MinInterval)
	}
	p := &Poller{
		client: o.Client, reader: o.Reader, interval: o.Interval, log: o.Log,
		limiter: newFairLimiter(maxRequests),
		wake:    make(chan event.TypedGenericEvent[types.NamespacedName]),
	}
	p.mu.fleets = map[types.UID]*fleet{}
	return p, nil
}

// MaxSampleAge is how long a report stays valid.
func (p *Poller) MaxSampleAge() time.Duration { return validIntervals * p.interval }

// Triggers delivers a fleet's name after each poll, to trigger a reconcile.
func (p *Poller) Triggers() <-chan event.TypedGenericEvent[types.NamespacedName] { return p.wake }

// Observation returns the fleet's cached reports, or the zero value before the first poll.
func (p *Poller) Observation(now time.Time, resource types.UID) Observation {
	p.mu.Lock()
	defer p.mu.Unlock()
	f, known := p.mu.fleets[resource]
	if !known {
		return Observation{}
	}
	return f.observe(now, p.MaxSampleAge())
}

// nextSample is a little longer than the time between two samples of a relay.
const nextSample = 5500 * time.Millisecond

// PollAfterNextSample schedules an extra poll for when the relays have sampled the table again, so
// that the status soon shows a change that was just made.
func (p *Poller) PollAfterNextSample(resource types.UID) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if f, known := p.mu.fleets[resource]; known {
		f.extra = time.Now().Add(nextSample)
	}
}

// NeedLeaderElection restricts polling to the leader.
func (p *Poller) NeedLeaderElection() bool { return true }

// Start polls until ctx ends, then waits for open requests.
func (p *Poller) Start(ctx context.Context) error {
	var polls sync.WaitGroup
	defer polls.Wait()
	ticker, intervals := time.NewTicker(tick), time.NewTicker(p.interval)
	defer ticker.Stop()
	defer intervals.Stop()
	for {
		due, err := p.due(ctx, time.Now())
		if err != nil && ctx.Err() == nil {
			p.log.Error(err, "poll skipped")
		}
		for _, relay := range due {
			polls.Go(func() { p.poll(ctx, relay) })
		}
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		case <-intervals.C:
			p.limiter.decay()
		}
	}
}

// target identifies a fleet to poll.
type target struct {
	name types.NamespacedName
	uid  types.UID
	// deployment is the name prefix of the pods' ReplicaSets.
	deployment string
}

// due returns the fleets to poll and drops deleted ones. A fleet's second poll comes after a random
// part of the interval, or a new leader would poll all fleets in lockstep.
func (p *Poller) due(ctx context.Context, now time.Time) ([]target, error) {
	var relays v1beta1.OutboxRelayList
	if err := p.client.List(ctx, &relays, client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("list resources: %w", err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	present := make(map[types.UID]bool, len(relays.Items))
	var due []target
	for i := range relays.Items {
		relay := &relays.Items[i]
		present[relay.UID] = true
		f, known := p.mu.fleets[relay.UID]
		if !known {
			f = &fleet{}
			p.mu.fleets[relay.UID] = f
		}
		isExtra := !f.extra.IsZero() && now.After(f.extra)
		isDue := isExtra || !now.Before(f.due)
		if f.polling || !isDue {
			continue
		}
		if isExtra {
			f.extra = time.Time{}
		}
		next := p.jittered()
		if !known {
			next = rand.N(p.interval) //nolint:gosec // As in jittered.
		}
		f.polling = true
		f.due = now.Add(next)
		due = append(due, target{client.ObjectKeyFromObject(relay), relay.UID, resources.Name(relay)})
	}
	for uid := range p.mu.fleets {
		if !present[uid] {
			delete(p.mu.fleets, uid)
		}
	}
	return due, nil
}

// jittered returns the time until the next poll, with random jitter. It never exceeds the interval,
// so that three polls fit into MaxSampleAge.
func (p *Poller) jittered() time.Duration {
	spread := p.interval * jitterPercent / 100
	return p.interval - rand.N(spread+1) //nolint:gosec // Jitter needs no secure randomness.
}

func (p *Poller) poll(ctx context.Context, t target) {
	pods, err := p.pods(ctx, t)
	if err != nil {
		p.log.Error(err, "poll skipped", "namespace", t.name.Namespace, "outboxrelay", t.name.Name)
		p.skip(t)
		return
	}
	p.record(t, pods, p.readReports(ctx, t, chooseSubset(slices.Clone(pods), p.relayStates(t))))
	select {
	case p.wake <- event.TypedGenericEvent[types.NamespacedName]{Object: t.name}:
	case <-ctx.Done():
	}
}

// pods lists the fleet's running relay pods. It includes unready relays, because their reports
// explain why they are not ready.
func (p *Poller) pods(ctx context.Context, t target) ([]corev1.Pod, error) {
	var list corev1.PodList
	err := p.client.List(ctx, &list, client.InNamespace(t.name.Namespace),
		client.MatchingLabels{resources.LabelResource: string(t.uid)}, client.UnsafeDisableDeepCopy)
	if err != nil {
		return nil, fmt.Errorf("list pods: %w", err)
	}
	var pods []corev1.Pod
	for _, pod := range list.Items {
		if isRunning(&pod) && belongsToDeployment(&pod, t.deployment) {
			pods = append(pods, pod)
		}
	}
	return pods, nil
}

func isRunning(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodRunning && pod.Status.PodIP != "" && pod.DeletionTimestamp.IsZero()
}

// isStarting reports whether the relay's container has exited or has only just started. The pod's
// phase stays Running while its container restarts.
func isStarting(pod *corev1.Pod) bool {
	for _, c := range pod.Status.ContainerStatuses {
		if c.Name == resources.ContainerName {
			return c.State.Running == nil || time.Since(c.State.Running.StartedAt.Time) < startUpTime
		}
	}
	return false
}

func startedAt(pod *corev1.Pod) time.Time {
	for _, c := range pod.Status.ContainerStatuses {
		if c.Name == resources.ContainerName && c.State.Running != nil {
			return c.State.Running.StartedAt.Time
		}
	}
	return time.Time{}
}

// belongsToDeployment reports whether the Deployment controls the pod. It checks the name of the
// pod's ReplicaSet, because any pod can carry the labels.
func belongsToDeployment(pod *corev1.Pod, deployment string) bool {
	owner := metav1.GetControllerOf(pod)
	isReplicaSet := owner != nil && owner.Kind == "ReplicaSet" && owner.APIVersion == "apps/v1"
	return isReplicaSet && owner.Name == deployment+"-"+pod.Labels["pod-template-hash"]
}

func (p *Poller) readReports(ctx context.Context, t target, pods []corev1.Pod) map[types.UID]relay {
	results := make([]relay, len(pods))
	var open sync.WaitGroup
	for i := range pods {
		open.Go(func() {
			key := tenant{t.name.Namespace, t.uid}
			p.limiter.acquire(key)
			begin := time.Now()
			results[i] = p.readReport(ctx, t, &pods[i])
			p.limiter.release(key, time.Since(begin))
		})
	}
	open.Wait()
	byPod := make(map[types.UID]relay, len(pods))
	for i := range pods {
		byPod[pods[i].UID] = results[i]
	}
	return byPod
}

func (p *Poller) readReport(ctx context.Context, t target, pod *corev1.Pod) relay {
	address := net.JoinHostPort(pod.Status.PodIP, strconv.Itoa(resources.ReportPort))
	r, err := p.reader.Read(ctx, address)
	isFromPolledPod := r.Namespace == t.name.Namespace && r.Resource == string(t.uid) && r.Pod == string(pod.UID)
	if err == nil && !isFromPolledPod {
		err = ErrForeign
	}
	now := time.Now()
	if err != nil {
		p.log.V(1).Info("reading relay report failed", "namespace", t.name.Namespace, "pod", pod.Name, "error", err.Error())
		return relay{polledAt: now, failure: mostSevere([]error{err})}
	}
	return relay{polledAt: now, last: &Response{Pod: pod.UID, At: now, Report: clamp(r)}}
}

// relayStates returns the poll state of the fleet's relays. The map is never modified, so it can be
// read without the lock.
func (p *Poller) relayStates(t target) map[types.UID]relay {
	p.mu.Lock()
	defer p.mu.Unlock()
	if f, present := p.mu.fleets[t.uid]; present {
		return f.relays
	}
	return nil
}

// record stores poll results and drops deleted pods. A relay without a new report keeps its
// previous one.
func (p *Poller) record(t target, pods []corev1.Pod, results map[types.UID]relay) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f, present := p.mu.fleets[t.uid]
	if !present {
		return // The fleet was deleted during the poll.
	}
	relays := make(map[types.UID]relay, len(pods))
	for i := range pods {
		previous := f.relays[pods[i].UID]
		latest, polled := results[pods[i].UID]
		if !polled {
			latest = previous
		} else if latest.last == nil {
			latest.last = previous.last
		}
		latest.isStarting, latest.isReady = isStarting(&pods[i]), isReady(&pods[i])
		latest.startedAt = startedAt(&pods[i])
		latest.name, latest.createdAt, latest.configuration = pods[i].Name, pods[i].CreationTimestamp.Time, previous.configuration
		if latest.configuration == "" {
			latest.configuration = resources.Configuration(pods[i].Labels, &pods[i].Spec)
		}
		relays[pods[i].UID] = latest
	}
	f.polling = false
	f.polledAt, f.relays = time.Now(), relays
}

func (p *Poller) skip(t target) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if f, present := p.mu.fleets[t.uid]; present {
		f.polling = false
	}
}
