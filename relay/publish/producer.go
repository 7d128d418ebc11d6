package publish

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
)

var errClosed = errors.New("the producer is closed")

// Producer publishes the batches of one worker. It is safe for concurrent use, and runs one Publish
// or Probe at a time.
type Producer struct {
	config      Config
	partitioner *partitioner
	connector   *wire.Connector
	// lock guards session. It is a channel so that a context can end the wait.
	lock            chan struct{}
	session         *session
	ownsCredentials bool
	// isConnected tells a Worker, without the lock, that there is a session.
	isConnected atomic.Bool

	mu     sync.Mutex
	closed bool
	// interrupt cancels the running Publish or Probe.
	interrupt context.CancelCauseFunc
}

// New checks the configuration. It needs no broker and starts nothing.
func New(c Config) (*Producer, error) {
	c, err := c.withDefaults()
	if err != nil {
		return nil, fmt.Errorf("configure the producer: %w", err)
	}
	ownsCredentials := c.Credentials == nil
	if ownsCredentials {
		c.Credentials = wire.NewCredentials(c.forWire())
	}
	connector, err := wire.NewConnector(c.forWire(), c.Credentials)
	if err != nil {
		return nil, fmt.Errorf("configure the producer: %w", err)
	}
	return &Producer{
		config: c, partitioner: newPartitioner(c.Partitioner), connector: connector,
		lock: make(chan struct{}, 1), ownsCredentials: ownsCredentials,
	}, nil
}

// Credentials returns the credentials in use. The caller must call their Refresh periodically.
func (p *Producer) Credentials() *wire.Credentials { return p.config.Credentials }

// Publish sends the events and returns one outcome for each, in order. It returns by the deadline
// and writes nothing after it. Cancelling ctx has the same effect as the deadline.
//
// The error is a *Problem if the broker or every topic failed, or else the cause of a cancellation.
// Refused records, a deadline that had already passed and a process stall are not errors.
func (p *Producer) Publish(ctx context.Context, b event.Batch, deadline *event.Deadline) ([]event.Outcome, error) {
	return p.publishFor(ctx, p, b, deadline)
}

// publishFor sends the batch of owner, which may be another producer, on the connections of p.
func (p *Producer) publishFor(ctx context.Context, owner *Producer, b event.Batch, deadline *event.Deadline) ([]event.Outcome, error) {
	d := newDelivery(p.config, b.Events)
	d.journal = b.Journal
	// A repeat goes on even if it has nothing to send, because it must still end its journal entry.
	if (d.isDone() && !b.IsRepeat()) || deadline.Passed() {
		return d.outcomes, nil
	}
	bounded, release, err := p.acquire(ctx, deadline)
	if err == nil {
		p.deliver(bounded, owner, d, deadline)
		err = context.Cause(bounded)
		release()
	}
	if err != nil && !errors.Is(err, context.DeadlineExceeded) {
		return d.outcomes, fmt.Errorf("publish: %w", err)
	}
	if d.problem != nil && !stalledPast(deadline) {
		return d.outcomes, d.problem
	}
	return d.outcomes, nil
}

// stallThreshold is how far past its deadline a Publish call must be to count as a process stall. A
// process that keeps running returns much sooner.
const stallThreshold = time.Second

// stalledPast detects a process stall. Timeouts after a stall are not the broker's fault.
func stalledPast(deadline *event.Deadline) bool {
	return time.Now().Round(0).Sub(deadline.Time().Round(0)) > stallThreshold
}

func (p *Producer) deliver(ctx context.Context, owner *Producer, d *delivery, deadline *event.Deadline) {
	err := p.open(ctx, deadline)
	s := p.session
	if err == nil && owner != p {
		s, err = s.lendTo(ctx, owner)
	}
	if err == nil {
		s, err = s.forJournal(ctx, d.journal)
	}
	if err != nil {
		d.recordProblem("connect", err)
		p.noteRefusedLogin(d.problem)
		p.discard()
		return
	}
	d.plan(ctx, s, p.partitioner)
	if err := d.identifyCluster(ctx, s); err != nil {
		d.abandon("identify the cluster", err)
	}
	d.run(ctx, s)
	d.endJournal(s)
	p.noteRefusedLogin(d.problem)
	switch {
	case !d.discardSession && s.client.IsOpen():
		s.records.reset()
	case owner != p && d.problem == nil && s.client.IsOpen():
		// Only the borrowed session ends. The connections stay, because the broker may be refusing new
		// ones.
		delete(p.session.borrowers, owner)
	default:
		p.discard()
	}
}

// Probe checks that no survey has found a second cluster, the fleet's topic exists, its leaders
// are reachable and the broker issues producer ids. A refusal of that topic is no error while
// another topic works. The error is a *Problem or the cause of a cancellation.
func (p *Producer) Probe(ctx context.Context) error {
	if _, ok := ctx.Deadline(); !ok {
		var cancel context.CancelFunc
		ctx, cancel = p.WithTimeout(ctx, p.timeout())
		defer cancel()
	}
	at, _ := ctx.Deadline()
	deadline := event.NewDeadline(at)
	bounded, release, err := p.acquire(ctx, deadline)
	if err != nil {
		return wire.ProblemOf("probe", err)
	}
	defer release()

	used := p.session != nil
	err = p.probe(bounded, deadline)
	isConnectionError := err != nil && !wire.IsBrokerError(err)
	if used && isConnectionError && bounded.Err() == nil {
		// The connections may predate a broker restart.
		p.discard()
		err = p.probe(bounded, deadline)
	}
	if err == nil {
		return nil
	}
	found := wire.ProblemOf("probe", err)
	p.noteRefusedLogin(found)
	p.discard()
	if cause := context.Cause(bounded); cause != nil && !errors.Is(cause, context.DeadlineExceeded) {
		return fmt.Errorf("probe: %w", cause)
	}
	return found
}

// Connect makes the connections that a first batch would need, unless they are open.
func (p *Producer) Connect(ctx context.Context) error {
	select {
	case p.lock <- struct{}{}:
	default: // It is publishing.
		return nil
	}
	isOpen := p.session != nil && p.connector.CanReuse(p.session.client)
	<-p.lock
	if isOpen {
		return nil
	}
	return p.Probe(ctx)
}

func (p *Producer) probe(ctx context.Context, deadline *event.Deadline) error {
	previous := p.session
	if err := p.open(ctx, deadline); err != nil {
		return err
	}
	if err := p.session.client.CompareServers(ctx); err != nil {
		return err
	}
	err := p.session.check(ctx, p.config.Topic, p.session != previous)
	if p.config.Topic == "" {
		return err
	}
	state, target := p.config.Cluster, allPartitions(p.config.Topic)
	if err == nil {
		state.topics.accepted(target)
	} else if p.config.concernsTopic(target.Topic, err) {
		defer state.signal()
		if state.topics.isolateAfterProbe(target, err) {
			return nil
		}
	}
	return err
}

// ClusterID returns the id of the Kafka cluster. The error is a *Problem.
func (p *Producer) ClusterID(ctx context.Context) (id string, err error) {
	err = p.withClient(ctx, "ask for the id of the cluster", p.timeout(), func(ctx context.Context, c *wire.Client) (err error) {
		if err := c.CompareServers(ctx); err != nil {
			return err
		}
		id, err = c.ClusterID(ctx)
		return err
	})
	return id, err
}

// ConfirmCluster returns nil if all bootstrap servers that answer, however slowly, are in the Kafka
// cluster with this id. It does not wait for a running Publish or Probe.
func (p *Producer) ConfirmCluster(ctx context.Context, id string) error {
	return p.connector.ConfirmCluster(ctx, id)
}

func (p *Producer) timeout() time.Duration { return p.config.RequestTimeout + wire.ResponseMargin }

// WithTimeout limits a call such as Probe to the usual time, or to more while connecting is slow.
func (p *Producer) WithTimeout(ctx context.Context, usual time.Duration) (context.Context, context.CancelFunc) {
	return p.config.forWire().WithTimeout(ctx, usual)
}

// withClient runs one request on the producer's connections, and opens them first if necessary.
func (p *Producer) withClient(ctx context.Context, task string, limit time.Duration, ask func(context.Context, *wire.Client) error) error {
	ctx, cancel := p.WithTimeout(ctx, limit)
	defer cancel()
	at, _ := ctx.Deadline()
	deadline := event.NewDeadline(at)
	ctx, release, err := p.acquire(ctx, deadline)
	if err != nil {
		return wire.ProblemOf(task, err)
	}
	defer release()
	err = p.open(ctx, deadline)
	if err == nil {
		err = ask(ctx, p.session.client)
	}
	if err != nil {
		p.discard()
		return wire.ProblemOf(task, err)
	}
	return nil
}

// acquire takes the lock and returns a function that releases it. The context ends at the deadline
// or on Close.
func (p *Producer) acquire(ctx context.Context, deadline *event.Deadline) (context.Context, func(), error) {
	bounded, cancel := deadline.Context(ctx)
	select {
	case p.lock <- struct{}{}:
	case <-bounded.Done():
		cancel()
		return nil, nil, fmt.Errorf("wait for the producer: %w", context.Cause(bounded))
	}
	bounded, interrupt := context.WithCancelCause(bounded)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.interrupt = interrupt
	if p.closed {
		interrupt(errClosed)
	}
	return bounded, func() {
		interrupt(nil)
		cancel()
		<-p.lock
	}, nil
}

// open ensures a session with a producer id, usable until the deadline.
func (p *Producer) open(ctx context.Context, deadline *event.Deadline) error {
	if p.session != nil && !p.connector.CanReuse(p.session.client) {
		p.discard()
	}
	if p.session != nil {
		p.session.client.SetDeadline(deadline)
		return nil
	}
	client, err := p.connector.Open(ctx, deadline)
	if err != nil {
		return err
	}
	p.session = newSession(p.config, client)
	if err := p.session.bootstrap(ctx); err != nil {
		return err
	}
	if err := p.session.initProducerID(ctx); err != nil {
		return err
	}
	client.LoginAccepted()
	p.isConnected.Store(true)
	return nil
}

// discard ends the session. The next one has a new producer id, so its sequence numbers cannot
// collide with requests that are still in flight.
func (p *Producer) discard() {
	if p.session != nil {
		p.session.client.Close()
		p.session = nil
		p.isConnected.Store(false)
	}
}

func (p *Producer) noteRefusedLogin(found *problem.Problem) {
	if p.session != nil && found != nil && found.Code == problem.AuthenticationFailed {
		p.session.client.LoginRefused()
	}
}

// Close interrupts a running Publish or Probe and closes the connections.
func (p *Producer) Close() {
	p.mu.Lock()
	p.closed = true
	if p.interrupt != nil {
		p.interrupt(errClosed)
	}
	p.mu.Unlock()
	p.lock <- struct{}{}
	p.discard()
	<-p.lock
	p.connector.Close()
	if p.ownsCredentials {
		p.config.Credentials.Close()
	}
}
