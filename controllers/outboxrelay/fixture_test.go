package outboxrelay

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/backlog"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// scopeWith is a reconcile that has received these reports.
func scopeWith(o *v1beta1.OutboxRelay, reports ...report.Report) *relayScope {
	s := &relayScope{relay: o, now: time.Now(), state: &relayState{}}
	for i, r := range reports {
		s.observation.Responses = append(s.observation.Responses, backlog.Response{Pod: types.UID(rune('a' + i)), At: s.now, Report: r})
	}
	return s
}

func healthy() report.Report {
	ok := report.Health{Code: problem.OK}
	return report.Report{
		Version: report.Version, State: report.Running, Database: ok, Schema: ok, Table: ok, Broker: ok,
		Backlog: &report.Backlog{OldestEligibleAgeSeconds: 1, OldestUnsentAgeSeconds: 2, Eligible: 3, Cap: 10000},
	}
}

func reporting(change func(*report.Report)) report.Report {
	r := healthy()
	change(&r)
	return r
}

// outbox returns an OutboxRelay with the fields that conditions quote.
func outbox(change ...func(*v1beta1.OutboxRelay)) *v1beta1.OutboxRelay {
	o := &v1beta1.OutboxRelay{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "orders"},
		Spec: v1beta1.OutboxRelaySpec{
			Table: "outbox", Topic: "orders.events", Kafka: v1beta1.Kafka{BootstrapServers: []string{"kafka:9092"}},
		},
	}
	for _, c := range change {
		c(o)
	}
	return o
}
