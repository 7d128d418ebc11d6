package wire

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/secret"
)

// bootstrap drops the client's connections, and connects sarama to one server of the cluster in
// use. In a dispute it first finds out which cluster that is.
func (c *Client) bootstrap() error {
	c.generation.Store(noGeneration)
	found, err := c.findServer(c.seedWith)
	if err != nil {
		return fmt.Errorf("%w: %w", sarama.ErrOutOfBrokers, err)
	}
	generation, suspects, isDisputed := c.config.Cluster.join(found)
	if isDisputed {
		generation, err = c.resolveDispute(found.Answer, suspects)
		if p, ok := errors.AsType[*problem.Problem](err); ok && len(suspects) > 0 {
			p.Err = fmt.Errorf("%w (%s advertises %s)", p.Err, found.Address, strings.Join(suspects, ", "))
		}
		if err != nil {
			return err
		}
	}
	c.config.Cluster.learn(found, generation)
	c.config.recentSurvey(c.login, found.Address) // It runs beside the client's next requests.
	c.limitsUnavailable.Store(slices.ContainsFunc(found.topics, deniesDescribeConfigs))
	c.source.Store(&found.Answer)
	c.generation.Store(generation)
	return nil
}

// seedWith makes server the only one that sarama knows. sarama hides the cluster id of its
// metadata, so that id is asked for on the connection which sarama is about to use.
func (c *Client) seedWith(server string) (metadata, error) {
	if wasSeeded := c.isSeeded.Swap(true); wasSeeded || !slices.Equal(c.config.BootstrapServers, []string{server}) {
		if err := c.sarama.RefreshBrokers([]string{server}); err != nil {
			return metadata{}, err
		}
	}
	began, seed := time.Now(), c.sarama.LeastLoadedBroker()
	if seed == nil {
		return metadata{}, sarama.ErrClosedClient
	}
	found, err := c.config.askBroker(seed)
	c.loginTime.Store(int64(time.Since(began)))
	return found, err
}

// findServer calls ask with the bootstrap servers until it succeeds. If none of them answers, it
// goes on with the learnt brokers that are still in their cluster.
func (c *Client) findServer(ask func(server string) (metadata, error)) (found metadata, _ error) {
	cluster := c.config.Cluster
	learnt, err := cluster.fallback(c.config.BootstrapServers)
	if err == nil || len(learnt.brokers) == 0 || c.pingBootstrapServers() {
		found, err = c.tryServers(c.config.BootstrapServers, ask)
		if hasWorked := learnt.Address != ""; err != nil && !hasWorked {
			return found, marked(err, errFirstContact)
		}
		if err == nil || isRefusal(err) {
			cluster.setSilence(nil)
			cluster.hasWarned.Store(false)
			return found, err
		}
		if len(learnt.brokers) == 0 || !c.IsOpen() {
			return found, err
		}
		// A broker may also refuse a login by hanging up. Unlike one that is down, it answers a ping.
		if isHangUp := isClosedByPeer(err) && !errors.Is(err, os.ErrDeadlineExceeded); isHangUp && c.pingBootstrapServers() {
			return found, err
		}
		cluster.setSilence(err)
	}
	found, failure := c.tryServers(learnt.brokers, func(server string) (metadata, error) {
		found, err := ask(server)
		if err == nil && found.ClusterID != learnt.ClusterID {
			err = &otherClusterError{found.Answer, learnt.Answer}
		}
		return found, err
	})
	if failure != nil {
		return found, errors.Join(err, failure)
	}
	if !cluster.hasWarned.Swap(true) {
		c.config.Log.Warn("no bootstrap server answers, using the other brokers of the cluster", "brokers", learnt.brokers,
			"remedy", "list several brokers in kafka.bootstrapServers, because a relay that starts knows no others")
	}
	return found, nil
}

// pingBootstrapServers reports whether any of them answers. It waits only for their head start, so
// that a silent one does not cost each new client a timeout. A later answer counts for the next.
func (c *Client) pingBootstrapServers() bool {
	results := make(chan bool, len(c.config.BootstrapServers))
	for _, server := range c.config.BootstrapServers {
		go func() {
			err := c.dialer.ping(server, openServer)
			hasAnswered := err == nil || isRefusal(err)
			if hasAnswered {
				c.config.Cluster.setSilence(nil)
			}
			results <- hasAnswered
		}()
	}
	giveUp := time.After(headStart)
	for range c.config.BootstrapServers {
		select {
		case hasAnswered := <-results:
			if hasAnswered {
				return true
			}
		case <-giveUp:
			return false
		}
	}
	return false
}

// isRefusal reports whether a server has answered, but no login or TLS session came about. A
// connection that just ends is no answer: a load balancer without a backend does that.
func isRefusal(err error) bool {
	if errors.Is(err, errClientCertificate) || errors.Is(err, errTLSRequired) || secret.IsTLSError(err) {
		return true
	}
	return isRefusedLogin(err) || errors.As(err, new(sarama.KError)) || errors.As(err, new(*problem.Problem))
}

// tryServers calls ask with the servers that answer, until it succeeds.
func (c *Client) tryServers(servers []string, ask func(server string) (metadata, error)) (metadata, error) {
	var failures []error
	for left := slices.Clone(servers); len(left) > 0; {
		server, err := c.dialer.firstToAnswer(left, openServer)
		if err != nil {
			return metadata{}, errors.Join(append(failures, err)...)
		}
		found, err := ask(server)
		if err == nil {
			return found, nil
		}
		failures = append(failures, err)
		left = slices.DeleteFunc(left, func(other string) bool { return other == server })
	}
	return metadata{}, errors.Join(failures...)
}

// askBroker returns the metadata of a connection, with the login's rights on the fleet's topic.
func (c Config) askBroker(broker *sarama.Broker) (metadata, error) {
	if err := connected(broker); err != nil {
		return metadata{}, err
	}
	request := sarama.NewMetadataRequest(kafkaVersion, []string{c.anyTopic()})
	request.IncludeTopicAuthorizedOperations = true
	// A broker may refuse the client certificate only at this first request.
	found, err := requestMetadata(broker, request)
	if err != nil {
		return found, unsentError{fmt.Errorf("request metadata from %s: %w", broker.Addr(), err)}
	}
	return found, nil
}

// anyTopic is the topic for a metadata request that is about the brokers. Without a name sarama
// would fetch all topics, and for NoTopic a broker with ACLs logs a denial.
func (c Config) anyTopic() string { return cmp.Or(c.Topic, NoTopic) }

// requestMetadata bypasses sarama's cache.
func requestMetadata(broker *sarama.Broker, request *sarama.MetadataRequest) (found metadata, _ error) {
	response, err := broker.GetMetadata(request)
	if err != nil {
		_ = broker.Close()                                // The next request reconnects.
		if errors.Is(err, sarama.ErrUnsupportedVersion) { // The port's list of requests lacks this one.
			err = marked(errNoMetadata, err)
		}
		return found, err
	}
	if len(response.Brokers) == 0 { // With ZooKeeper, a broker that has just started knows nothing yet.
		return found, sarama.ErrOutOfBrokers
	}
	found.Address, found.topics = broker.Addr(), response.Topics
	if response.ClusterID != nil {
		found.ClusterID = *response.ClusterID
	}
	for _, advertised := range response.Brokers {
		found.brokers = append(found.brokers, advertised.Addr())
	}
	return found, nil
}
