package publish

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/report"
)

var errClosed = errors.New("the producer is closed")

// Producer publishes the batches of one worker. It is safe for concurrent use, and runs one Publish or Probe at a
// time.
type Producer struct {
	config      Config
	partitioner *partitioner
	throttles   throttles
	// lock guards session. It is a channel so that a context can end the wait.
	lock            chan struct{}
	session         *session
	background      sync.WaitGroup
	ownsCredentials bool

	mu     sync.Mutex
	closed bool
	// interrupt cancels the running Publish or Probe.
	interrupt context.CancelCauseFunc
}

// New checks the configuration. It needs no broker and starts nothing.
func New(c Config) (*Producer, error) {
	c, err := c.withDefaults()
	if err == nil {
		// Report sarama's configuration errors at startup instead of at the first batch.
		err = c.sarama(newDialer(c.RequestTimeout, nil, nil), &login{}).Validate()
	}
	ownsCredentials := c.Credentials == nil
	if err == nil && ownsCredentials {
		c.Credentials, err = NewCredentials(c)
	}
	if err != nil {
		return nil, fmt.Errorf("configure the producer: %w", err)
	}
	return &Producer{
		config: c, partitioner: newPartitioner(),
		lock: make(chan struct{}, 1), ownsCredentials: ownsCredentials,
	}, nil
}

// Credentials returns the credentials in use. The caller must call their Refresh periodically.
func (p *Producer) Credentials() *Credentials { return p.config.Credentials }

// Publish sends the events and returns one outcome for each, in order. It returns by the deadline and writes
// nothing after it. Cancelling ctx has the same effect as the deadline.
//
// The error is a *Problem if the broker or every topic failed, or else the cause of a cancellation. Refused
// records, a deadline that had already passed and a process stall are not errors.
func (p *Producer) Publish(ctx context.Context, b event.Batch, deadline *event.Deadline) ([]event.Outcome, error) {
	d := newDelivery(p.config, b.Events)
	d.journal = b.Journal
	if d.isDone() && !b.IsRepeat() || deadline.Passed() { // A repeat must end its entry.
		return d.outcomes, nil
	}
	bounded, release, err := p.acquire(ctx, deadline)
	if err == nil {
		p.deliver(bounded, d, deadline)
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

// stallThreshold is far more than Publish needs to return after a deadline.
const stallThreshold = time.Second

// stalledPast detects a process stall. Timeouts after a stall are not the broker's fault.
func stalledPast(deadline *event.Deadline) bool {
	return time.Now().Round(0).Sub(deadline.Time().Round(0)) > stallThreshold
}

func (p *Producer) deliver(ctx context.Context, d *delivery, deadline *event.Deadline) {
	err := p.open(ctx, deadline)
	if err == nil {
		err = p.session.prepareProducer(ctx, d.journal)
	}
	if err != nil {
		d.recordProblem("connect", err)
		p.noteRefusedLogin(d.problem)
		p.discard()
		return
	}
	d.plan(ctx, p.session, p.partitioner)
	if err := d.identifyCluster(ctx, p.session); err != nil {
		d.abandon("identify the cluster", err)
	}
	d.run(ctx, p.session)
	d.endJournal(p.session)
	p.noteRefusedLogin(d.problem)
	if d.discardSession || !p.session.dialer.isOpen() {
		p.discard()
	}
}

// Probe checks that the fleet's topic exists, its leaders are reachable and the broker issues producer ids. A refusal of
// that topic is no error while another topic works. The error is a *Problem or the cause of a cancellation.
func (p *Producer) Probe(ctx context.Context) error {
	at, ok := ctx.Deadline()
	if !ok {
		at = time.Now().Add(p.config.RequestTimeout + responseMargin)
	}
	deadline := event.NewDeadline(at)
	bounded, release, err := p.acquire(ctx, deadline)
	if err != nil {
		return problemOf("probe", err)
	}
	defer release()

	used := p.session != nil
	err = p.probe(bounded, deadline)
	if err != nil && used && !isBrokerError(err) && bounded.Err() == nil {
		// The connections may predate a broker restart.
		p.discard()
		err = p.probe(bounded, deadline)
	}
	if err == nil {
		return nil
	}
	problem := problemOf("probe", err)
	p.noteRefusedLogin(problem)
	p.discard()
	if cause := context.Cause(bounded); cause != nil && !errors.Is(cause, context.DeadlineExceeded) {
		return fmt.Errorf("probe: %w", cause)
	}
	return problem
}

func (p *Producer) probe(ctx context.Context, deadline *event.Deadline) error {
	if err := p.open(ctx, deadline); err != nil {
		return err
	}
	err := p.session.check(ctx, p.config.Topic)
	if p.config.Topic == "" {
		return err
	}
	limits, target := p.config.Limits, topicPartition{p.config.Topic, wholeTopic}
	if err == nil {
		limits.topics.accepted(target)
	} else if p.config.concernsTopic(target.topic, err) {
		defer limits.signal()
		if limits.topics.isolateAfterProbe(target, err) {
			return nil
		}
	}
	return err
}

func (p *Producer) noteRefusedLogin(problem *Problem) {
	if p.session != nil && problem != nil && problem.Code == report.AuthenticationFailed {
		p.session.login.refused()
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
	waitAtMost(p.config.RequestTimeout, &p.background)
	if p.ownsCredentials {
		p.config.Credentials.Close()
	}
}

// acquire takes the lock and returns a function that releases it. The context ends at the deadline or on Close.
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
	if p.session != nil && (p.config.Credentials.isStale(p.session.login) || p.session.dialer.hasClosedConnection()) {
		p.discard()
	}
	if p.session != nil {
		p.session.dialer.setDeadline(deadline)
		return nil
	}
	l, err := p.config.Credentials.login(ctx)
	if err != nil {
		return err
	}
	s, err := newSession(p.config, l, &p.throttles, &p.background)
	if err != nil {
		return err
	}
	p.session = s
	s.dialer.setDeadline(deadline)
	if err := s.bootstrap(ctx); err != nil {
		return err
	}
	if err := s.initProducerID(ctx); err != nil {
		return err
	}
	l.accepted()
	return nil
}

// discard ends the session. The next one has a new producer id, so its sequence numbers cannot collide with
// requests that are still in flight.
func (p *Producer) discard() {
	if p.session != nil {
		p.session.close()
		p.session = nil
	}
}
