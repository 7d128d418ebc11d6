package report

import (
	"fmt"
	"strings"
	"time"
)

// Ownership is the part of a report that describes other fleets competing for the table, and the
// Kafka cluster and topic to which the table may be published.
type Ownership struct {
	// OtherFleet names another fleet that owns the table or waits for it, as namespace/name. It is
	// nil if there is none, and empty if that fleet has no name.
	OtherFleet *string `json:"otherFleet,omitempty"`
	// Refusal is set with the code DestinationProtected.
	Refusal
	// CannotRecord is set if destination.protect is on, but the relay cannot write to the table
	// relayfleet_destination.
	CannotRecord bool `json:"cannotRecord,omitempty"`
	// Cluster is the Kafka cluster to which the relay may publish.
	Cluster Cluster `json:"cluster,omitzero"`
	// Disagreeing is set while the brokers' addresses lead to two different Kafka clusters. It
	// names one broker of each.
	Disagreeing *[2]BrokerAnswer `json:"disagreeing,omitempty"`
}

// Cluster is the Kafka cluster to which a relay may publish.
type Cluster struct {
	ID string `json:"id"`
	// Previous and MovedAt describe the latest move to another cluster that this relay has seen.
	Previous string    `json:"previous,omitempty"`
	MovedAt  time.Time `json:"movedAt,omitzero"`
}

// BrokerAnswer is the cluster id that the broker at an address has named.
type BrokerAnswer struct {
	Address   string `json:"address"`
	ClusterID string `json:"clusterID"`
}

// Destination is the Kafka cluster and topic to which a fleet publishes a table, as stored in
// relayfleet_destination.
type Destination struct {
	Fleet         string `json:"fleet,omitempty"`
	ClusterID     string `json:"clusterID,omitempty"`
	Topic         string `json:"topic,omitempty"`
	TopicColumn   string `json:"topicColumn,omitempty"`
	TopicTemplate string `json:"topicTemplate,omitempty"`
}

// Refusal explains why a fleet may not publish a table: another fleet has recorded a different
// destination for it. Relays, Jobs, the schema check and the operator all build their messages with
// Cause and Advice, which need both fields.
type Refusal struct {
	Refusing *Destination `json:"refusing,omitempty"`
	// Own is the destination of the refused fleet. Its ClusterID is empty until the broker has
	// named it.
	Own *Destination `json:"own,omitempty"`
	// IsSameFleet is set if the record names the refused fleet. That only happens without an operator.
	IsSameFleet bool `json:"-"`
}

// Cause returns a message that says which fleet the table belongs to, and how that fleet's
// destination differs from this one's. The caller must quote table.
func (r Refusal) Cause(table string) string {
	var recorded, own []string
	compare := func(inRecord, inFleet string) {
		if inRecord != inFleet {
			recorded, own = append(recorded, inRecord), append(own, inFleet)
		}
	}
	if r.Own.ClusterID != "" {
		compare(describePart("Kafka cluster", r.Refusing.ClusterID), describePart("Kafka cluster", r.Own.ClusterID))
	}
	compare(describePart("topic", r.Refusing.Topic), describePart("topic", r.Own.Topic))
	compare(r.Refusing.describeTopicFrom(), r.Own.describeTopicFrom())
	owner := DescribeFleet(r.Refusing.Fleet)
	if r.Refusing.Fleet != "" && r.Refusing.Fleet == r.Own.Fleet && !r.IsSameFleet {
		owner += " with another uid"
	}
	difference := "the recorded Kafka cluster or topicFrom differs from this fleet's"
	if len(recorded) > 0 {
		difference = fmt.Sprintf("it was recorded with %s, but this fleet has %s",
			strings.Join(recorded, " and "), strings.Join(own, " and "))
	}
	return fmt.Sprintf("table %s belongs to %s, and is protected for another destination: %s", table, owner, difference)
}

func describePart(part, value string) string {
	if value == "" {
		return "no " + part
	}
	return fmt.Sprintf("%s %q", part, value)
}

func (d Destination) describeTopicFrom() string {
	if d.TopicTemplate != "" {
		return describePart("topicFrom template", d.TopicTemplate)
	}
	return describePart("topicFrom column", d.TopicColumn)
}

// Advice tells the user how to resolve the refusal, and ends with the YAML to set at path. It first
// warns against doing that in a copy of a fleet, which would take the original's events.
func (r Refusal) Advice(path string) string {
	var fields []string
	for _, field := range []struct{ format, value string }{
		{"clusterID: %q", r.Refusing.ClusterID},
		{"topic: %q", r.Refusing.Topic},
		{"topicFrom: {column: %q}", r.Refusing.TopicColumn},
		{"topicFrom: {template: %q}", r.Refusing.TopicTemplate},
	} {
		if field.value != "" {
			fields = append(fields, fmt.Sprintf(field.format, field.value))
		}
	}
	purpose := "if it is meant to replace " + DescribeFleet(r.Refusing.Fleet)
	if r.Refusing.Fleet == r.Own.Fleet {
		purpose = "if it is the same fleet, which you have rebuilt or changed"
	}
	return fmt.Sprintf("if this fleet is a copy, give it its own table so that it does not take the original's events; %s, set %s: {%s}",
		purpose, path, strings.Join(fields, ", "))
}

// DescribeFleet names a fleet in a message.
func DescribeFleet(name string) string {
	if name == "" {
		return "a fleet without a name"
	}
	return fmt.Sprintf("fleet %q", name)
}
