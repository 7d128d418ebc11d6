package wire

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/address"
)

// A survey asks every address of some servers for its cluster id, each on a new connection. A
// server that has answered is asked again only when a client bootstraps. Otherwise a healthy relay
// would go back and forth between two clusters that share an address, as with weighted DNS.

const (
	// surveyEvery is how long clients share a survey, which costs a login at every address.
	surveyEvery = 10 * time.Second
	// surveyGrace is how long a caller waits for further answers after the first is due. It covers
	// servers that are about equally fast. Later answers still count when they come.
	surveyGrace = 300 * time.Millisecond
)

// CompareServers waits briefly for the latest survey, and asks the servers again that have not
// answered it. After a mismatch, the error is a problem while fresh answers disagree.
func (c *Client) CompareServers(ctx context.Context) error {
	if err := c.awaitCurrent(ctx); err != nil {
		return err
	}
	k := c.config.Cluster
	for _, server := range c.config.BootstrapServers {
		if askedAt, isMissing := k.unanswered.Load(server); isMissing && time.Since(askedAt.(time.Time)) >= surveyEvery {
			c.config.survey(c.login, []string{server}, "", k.note)
		}
	}
	k.mu.Lock()
	ended, began := k.surveyed, k.surveyedAt
	k.mu.Unlock()
	select {
	case <-ended:
	case <-time.After(time.Until(began.Add(time.Duration(c.loginTime.Load()) + surveyGrace))):
	case <-ctx.Done():
	}
	return c.awaitCurrent(ctx)
}

// ConfirmCluster returns nil if the cluster with this id is the one in use, and no bootstrap server
// contradicts that. Unlike CompareServers it waits for slow servers, so it is for the rare change
// of cluster. It is safe for concurrent use.
func (c *Connector) ConfirmCluster(ctx context.Context, id string) error {
	l, err := c.credentials.login(ctx)
	if err != nil {
		return err
	}
	select {
	case <-c.config.recentSurvey(l, ""):
	case <-ctx.Done():
		return ErrTimeout
	}
	if !c.config.Cluster.isInUse(id) {
		return fmt.Errorf("not all bootstrap servers are in Kafka cluster %q", id)
	}
	return nil
}

// recentSurvey returns the end of the latest survey, after it has started one if that is due.
func (c Config) recentSurvey(l *login, answered string) (ended <-chan struct{}) {
	k := c.Cluster
	k.mu.Lock()
	defer k.mu.Unlock()
	if time.Since(k.surveyedAt) >= surveyEvery {
		k.surveyed, k.surveyedAt = c.survey(l, c.BootstrapServers, answered, k.note), time.Now()
	}
	return k.surveyed
}

// resolveDispute asks the bootstrap servers and the suspects again, and judges their answers
// together with the client's own.
func (c *Client) resolveDispute(own Answer, suspects []string) (generation int64, _ error) {
	answers, judged := make(chan Answer), make(chan struct{})
	defer close(judged)
	ended := c.config.survey(c.login, slices.Concat(c.config.BootstrapServers, suspects), "", func(a Answer) {
		select {
		case answers <- a:
		case <-judged:
			c.config.Cluster.note(a)
		}
	})
	// The answers are sorted and get some time after a mismatch, so that each try names the same two.
	fresh := []Answer{own}
	var enough <-chan time.Time
	for {
		select {
		case a := <-answers:
			fresh = slices.Insert(fresh, 0, a)
			slices.SortFunc(fresh[:len(fresh)-1], byAddress)
			if enough == nil && disagreeing(fresh) != nil {
				enough = time.After(surveyGrace)
			}
			continue
		case <-c.dialer.done:
			return 0, errDialerClosed
		case <-ended:
		case <-enough:
		}
		return c.config.Cluster.judge(fresh)
	}
}

// survey calls onAnswer concurrently, for each address that answers. The channel is closed when all
// addresses have answered or failed, except those that were already known to be silent. The
// server that has just answered the caller, if any, is left out unless it has several addresses.
func (c Config) survey(l *login, servers []string, answered string, onAnswer func(Answer)) (ended <-chan struct{}) {
	history := address.HistoryOf(c.BootstrapServers, c.Log)
	var awaited sync.WaitGroup
	start := func(isAwaited bool, task func()) {
		if isAwaited {
			awaited.Go(task)
		} else {
			go task()
		}
	}
	for _, server := range servers {
		c.Cluster.unanswered.Store(server, time.Now())
		isAwaited := !history.IsSilent(server)
		start(isAwaited, func() {
			for _, at := range c.endpointsOf(server, l) {
				start(isAwaited && !history.IsSilent(at.name), func() {
					if at.name == answered {
						c.Cluster.unanswered.Delete(server)
					} else if a, err := c.askEndpoint(at, l); err == nil {
						c.Cluster.unanswered.Delete(server)
						onAnswer(a)
					}
				})
			}
		})
	}
	return endOf(&awaited)
}

// endpointsOf returns nothing for a name that cannot be resolved.
//
//nolint:contextcheck,nolintlint // A survey outlasts its caller. nolintlint misses that this covers the callers.
func (c Config) endpointsOf(server string, l *login) []endpoint {
	d := c.dialerFor(l, nil).detached()
	endpoints, err := d.resolve("tcp", server)
	d.noteTimeout(endpoint{server: server, name: server}, err)
	return endpoints
}

func (c Config) askEndpoint(at endpoint, l *login) (Answer, error) {
	d := c.dialerFor(l, nil).detached()
	defer d.close()
	d.pinned = &at
	found, err := c.askAddress(at.server, c.forSarama(d, l))
	if at.name != at.server {
		found.Address = fmt.Sprintf("%s (%s)", at.server, at.resolved)
	}
	return found.Answer, err
}

// askAddress logs in on a connection of its own. It bypasses sarama's client, which would hide why
// a login has failed.
func (c Config) askAddress(address string, config *sarama.Config) (metadata, error) {
	broker := sarama.NewBroker(address)
	if err := broker.Open(config); err != nil {
		return metadata{}, err
	}
	defer broker.Close() //nolint:errcheck // The result is already known.
	return c.askBroker(broker)
}
