package backlog

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

// Ownership merges the ownership details of the relays that report the given code for their table.
// Each field comes from the first relay that sets it.
func (o Observation) Ownership(code problem.Code) (found report.Ownership) {
	for _, a := range o.Responses {
		seen := a.Report.Ownership
		if seen == nil || a.Report.Table.Code != code {
			continue
		}
		found.OtherFleet = cmp.Or(found.OtherFleet, seen.OtherFleet)
		if found.Refusing == nil {
			found.Refusal = seen.Refusal
		}
		found.CannotRecord = found.CannotRecord || seen.CannotRecord
	}
	return found
}

// Clusters returns the Kafka clusters that relays report, sorted by when the fleet moved to each.
func (o Observation) Clusters() (clusters []report.Cluster) {
	for _, a := range o.Responses {
		if seen := a.Report.Ownership; seen != nil && seen.Cluster.ID != "" {
			clusters = append(clusters, seen.Cluster)
		}
	}
	slices.SortFunc(clusters, func(a, b report.Cluster) int { return a.MovedAt.Compare(b.MovedAt) })
	return clusters
}

// DisagreeingBrokers returns two brokers that belong to different Kafka clusters, if a relay has
// reported such a pair, or nil.
func (o Observation) DisagreeingBrokers() *[2]report.BrokerAnswer {
	for _, a := range o.Responses {
		if seen := a.Report.Ownership; seen != nil && seen.Disagreeing != nil {
			return seen.Disagreeing
		}
	}
	return nil
}

// fleetName matches the fleet names that are safe to quote, such as namespace/name. A fleet that
// runs without the operator can have any name.
var fleetName = regexp.MustCompile(`^[\w./-]{1,127}$`)

func clampOwnership(o report.Ownership) *report.Ownership {
	if o.OtherFleet != nil {
		o.OtherFleet = new(fleetName.FindString(*o.OtherFleet))
	}
	o.Refusal = ClampRefusal(o.Refusal)
	o.Cluster.ID, o.Cluster.Previous = ClampName(o.Cluster.ID), ClampName(o.Cluster.Previous)
	if o.Disagreeing != nil {
		o.Disagreeing = new(*o.Disagreeing)
		for i, a := range o.Disagreeing {
			o.Disagreeing[i] = report.BrokerAnswer{Address: ClampName(a.Address), ClusterID: ClampName(a.ClusterID)}
		}
	}
	return &o
}

// ClampRefusal sanitizes a report that the table is reserved for another Kafka cluster or topic. It
// blanks every name that is not safe to quote in the status.
func ClampRefusal(r report.Refusal) report.Refusal {
	return report.Refusal{Refusing: clampDestination(r.Refusing), Own: clampDestination(r.Own)}
}

func clampDestination(d *report.Destination) *report.Destination {
	if d == nil {
		return nil
	}
	return &report.Destination{
		Fleet: fleetName.FindString(d.Fleet), ClusterID: ClampName(d.ClusterID), Topic: topicName.FindString(d.Topic),
		TopicColumn: ClampName(d.TopicColumn), TopicTemplate: ClampName(d.TopicTemplate),
	}
}

// ClampName returns an untrusted name if it is short and printable, and otherwise "". Messages
// quote it.
func ClampName(name string) string {
	const longest = 255
	if len(name) > longest || strings.ContainsFunc(name, func(c rune) bool { return !unicode.IsPrint(c) }) {
		return ""
	}
	return name
}
