package publish

import "github.com/relayfleet/relayfleet/relay/publish/wire"

// LacksReplicas reports whether a broker has named a partition's replicas or leader as the cause of a problem.
func LacksReplicas(err error) bool { return wire.LacksReplicas(err) }
