// Package stage sets up what the demo and the end-to-end test play on: a PostgreSQL, a Kafka and,
// where one can be had, a Kubernetes with the operator installed from config/.
package stage

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/relayfleet/relayfleet/hack/broker/admin"
	"github.com/relayfleet/relayfleet/hack/broker/kafka"
	"github.com/relayfleet/relayfleet/hack/database/postgres"
	"github.com/relayfleet/relayfleet/hack/service"
)

// Stage is what Up has set up.
type Stage struct {
	Kubectl Kubectl
	// PodBrokers are the broker's addresses for pods.
	PodBrokers []string
	// Binary is relayfleet, compiled from this checkout; Image holds it.
	Binary, Image string

	clusterType string
	pods        service.PodAccess
	// files holds the binary and the images. Database and broker have its name.
	files    service.Instance
	database *postgres.Server
	broker   *kafka.Cluster
	admin    admin.Cluster
	// external is the database of an existing cluster.
	external string
	steps    service.Steps
}

// Up sets everything up, or finds it set up. Several goroutines say on w what they do.
func Up(ctx context.Context, w io.Writer) (*Stage, error) {
	clusterType, err := Cluster(ctx, w, "type")
	if err != nil {
		return nil, err
	}
	s := &Stage{clusterType: clusterType, steps: service.Steps{Out: w}}
	if s.files, err = service.OpenInstance(filesKind, serviceName(s.HasCluster())); err != nil {
		return nil, err
	}
	var setUp task
	switch clusterType {
	case noCluster:
		setUp = sideBySide(s.compile, s.startDatabase, s.startBroker)
	case existingCluster:
		s.Image, s.external, s.PodBrokers = os.Getenv("IMAGE"), os.Getenv("DATABASE_URL"), strings.Split(os.Getenv("BROKERS"), ",")
		s.admin = admin.Cluster{Addresses: s.PodBrokers}
		setUp = inTurn(s.startCluster, s.install)
	default:
		fetch := func(ctx context.Context) error { return FetchServices(ctx, w) }
		// Database and broker listen on an address of the cluster's network.
		services := inTurn(s.startCluster, sideBySide(s.startDatabase, s.startBroker))
		setUp = inTurn(sideBySide(s.compile, fetch, services), s.loadOperatorImage, s.install)
	}
	if err := setUp(ctx); err != nil {
		return nil, errors.Join(err, s.Close(context.WithoutCancel(ctx)))
	}
	return s, nil
}

// Close removes a stage without a cluster. One with a cluster stays until Down.
func (s *Stage) Close(ctx context.Context) error {
	if s.HasCluster() {
		return nil
	}
	return removeServices(ctx, s.files.Name)
}

// Down removes this checkout's cluster, database and broker, as far as they are there.
func Down(ctx context.Context, w io.Writer) error {
	services := errors.Join(removeServices(ctx, serviceName(true)), removeServices(ctx, serviceName(false)))
	_, err := Cluster(ctx, w, "down")
	return errors.Join(services, err)
}

// Broker is the Kafka of this stage, to be broken on purpose; nil where another
// one stands in for it.
func (s *Stage) Broker() *kafka.Cluster { return s.broker }

// Database is the PostgreSQL of this stage, to be changed on purpose; nil where it
// belongs to an existing cluster.
func (s *Stage) Database() *postgres.Server { return s.database }

// Admin makes, removes and describes the broker's topics.
func (s *Stage) Admin() admin.Cluster { return s.admin }

// Dir takes files that go with the stage.
func (s *Stage) Dir() string { return s.files.Dir }

type task func(context.Context) error

func inTurn(tasks ...task) task {
	return func(ctx context.Context) error {
		for _, run := range tasks {
			if err := run(ctx); err != nil {
				return err
			}
		}
		return nil
	}
}

// sideBySide ends the other tasks when one fails.
func sideBySide(tasks ...task) task {
	return func(ctx context.Context) error {
		group, ctx := errgroup.WithContext(ctx)
		for _, run := range tasks {
			group.Go(func() error { return run(ctx) })
		}
		return group.Wait()
	}
}
