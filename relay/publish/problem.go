package publish

import (
	"github.com/relayfleet/relayfleet/relay/publish/wire"
	"github.com/relayfleet/relayfleet/relay/report"
)

// Problem says that the broker, or every topic in use, cannot be used. It is never about one record.
type Problem = report.Problem

// LacksReplicas reports whether a broker has named a partition's replicas or leader as the cause of a Problem.
func LacksReplicas(err error) bool { return wire.LacksReplicas(err) }
