package cluster

import (
	"context"
	_ "embed"
	"fmt"
	"strings"
	"sync"

	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
)

// The fleets: their names are those of resource, topic and schema too.
const (
	plain   = "plain"
	ordered = "ordered"
)

//go:embed fleets.yaml
var fleetsYAML string

// Fleet is an OutboxRelay with its load.
type Fleet struct {
	Name   string
	Tables load.Tables
	Faults *load.Faults

	producer *load.Producer
	// stopProducer and endLoad may be called more than once.
	stopProducer func()
	endLoad      func() error
}

func (s *System) startFleet(ctx context.Context, name string) (*Fleet, error) {
	f := &Fleet{Name: name, Tables: load.NewTables(s.Owner, outbox.Table{Schema: name, Name: "outbox"}), Faults: &load.Faults{}}
	f.Faults.Listen(name, s.logs.Of(name))
	if err := s.createTables(ctx, f); err != nil {
		return nil, err
	}
	_ = s.Admin().DeleteTopic(ctx, name) // It may be there from an earlier run.
	if err := s.Admin().CreateTopic(ctx, admin.Topic{Name: name, Partitions: 6, Replicas: 1}); err != nil {
		return nil, err
	}
	f.startLoad(ctx, s)
	for resource := range strings.SplitSeq(fleetsYAML, "---\n") {
		if strings.Contains(resource, "name: "+name+"\n") {
			return f, s.Kubectl.Apply(ctx, strings.ReplaceAll(resource, "${BROKERS}", strings.Join(s.PodBrokers, ", ")))
		}
	}
	return f, fmt.Errorf("fleets.yaml has no %s", name)
}

func (s *System) createTables(ctx context.Context, f *Fleet) error {
	if err := f.Tables.Create(ctx); err != nil {
		return err
	}
	statements := []string{f.Tables.Grants(relayRole)}
	if f.Name == ordered {
		for _, index := range tablesql.OrderIndexes(f.Tables.Outbox(), settings.PresetRelayfleet.Mapping(), sqlstore.Order{ByKey: true, Halt: true}) {
			statements = append(statements, index.Create)
		}
	}
	for _, statement := range statements {
		if _, err := s.Owner.Exec(ctx, statement); err != nil {
			return err
		}
	}
	return f.Tables.Watch(ctx)
}

func (f *Fleet) startLoad(ctx context.Context, s *System) {
	consuming, stopConsumer := context.WithCancel(context.WithoutCancel(ctx))
	producing, stopProducer := context.WithCancel(consuming)
	produced, consumed := make(chan struct{}), make(chan error, 1)
	f.producer = load.NewProducer(f.Tables, load.Plan{Keys: 200, RollBack: 0.1})
	consumer := load.NewConsumer(f.Tables, s.Admin(), f.Name)
	go func() { defer close(produced); f.producer.Run(producing, 100) }()
	go func() { consumed <- consumer.Run(consuming) }()
	f.stopProducer = func() { stopProducer(); <-produced }
	f.endLoad = sync.OnceValue(func() error { f.stopProducer(); stopConsumer(); return <-consumed })
}

func (s *System) resource(ctx context.Context, f *Fleet) (*v1beta1.OutboxRelay, error) {
	var r v1beta1.OutboxRelay
	return &r, s.API.Get(ctx, client.ObjectKey{Namespace: namespace, Name: f.Name}, &r)
}

func (s *System) change(ctx context.Context, f *Fleet, change func(*v1beta1.OutboxRelaySpec)) error {
	r, err := s.resource(ctx, f)
	if err != nil {
		return err
	}
	before := r.DeepCopy()
	change(&r.Spec)
	return s.API.Patch(ctx, r, client.MergeFrom(before))
}

// awaitRollout waits until the fleet has exactly the desired relays, all ready and up to date.
func (s *System) awaitRollout(ctx context.Context, f *Fleet) error {
	return await(ctx, "the relays of "+f.Name+" are ready", func(ctx context.Context) (bool, string, error) {
		var d appsv1.Deployment
		if err := s.API.Get(ctx, client.ObjectKey{Namespace: namespace, Name: f.Name + "-relay"}, &d); err != nil {
			return false, "", err
		}
		pods, err := s.pods(ctx, f)
		now, wanted := d.Status, *d.Spec.Replicas
		complete := now.ObservedGeneration == d.Generation && now.Replicas == wanted && now.ReadyReplicas == wanted &&
			now.UpdatedReplicas == wanted && len(pods) == int(wanted)
		return complete, fmt.Sprintf("%d of %d are ready, %d pods are there", now.ReadyReplicas, wanted, len(pods)), err
	})
}

// awaitOperator changes a field that causes no rollout, and waits until every status has observed
// the new generation.
func (s *System) awaitOperator(ctx context.Context) error {
	s.changes++
	for _, f := range s.Fleets {
		err := s.change(ctx, f, func(spec *v1beta1.OutboxRelaySpec) { spec.Backlog.LimitRows = 1_000_000 + s.changes })
		if err != nil {
			return err
		}
		err = await(ctx, "the operator observes a change of "+f.Name, func(ctx context.Context) (bool, string, error) {
			r, err := s.resource(ctx, f)
			return r.Status.ObservedGeneration == r.Generation, fmt.Sprintf("it knows generation %d of %d", r.Status.ObservedGeneration, r.Generation), err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// aggregate evaluates an aggregate over the fleet's outbox.
func (f *Fleet) aggregate(ctx context.Context, s *System, what, where string) (n int, err error) {
	err = s.Owner.QueryRow(ctx, "SELECT "+what+" FROM "+f.Tables.Outbox().SQL()+" WHERE "+where).Scan(&n)
	if err != nil {
		return 0, fmt.Errorf("query the rows of %s: %w", f.Name, err)
	}
	return n, nil
}
