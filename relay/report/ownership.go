package report

import (
	"fmt"
	"strings"
)

// Ownership is what a relay knows of the fleets that want its table.
type Ownership struct {
	// OtherFleet is nil unless another fleet waits for the relay's table, or owns the table for which the relay waits. It is
	// namespace/name, or empty for a fleet without a name.
	OtherFleet *string `json:"otherFleet,omitempty"`
	// Refusing is the record that keeps the relay from the table, with the code DestinationProtected.
	Refusing *Destination `json:"refusing,omitempty"`
	// CannotRecord says that the fleet is protected and cannot record its destination.
	CannotRecord bool `json:"cannotRecord,omitempty"`
}

// Destination is the destination that a fleet has recorded for its table.
type Destination struct {
	Fleet         string `json:"fleet,omitempty"`
	ClusterID     string `json:"clusterID,omitempty"`
	Topic         string `json:"topic,omitempty"`
	TopicColumn   string `json:"topicColumn,omitempty"`
	TopicTemplate string `json:"topicTemplate,omitempty"`
}

// TakeOverAdvice names the recorded fleet, and gives the YAML that the field at path needs to replace the record.
func (d Destination) TakeOverAdvice(path string) string {
	var fields []string
	for _, field := range []struct{ format, value string }{
		{"clusterID: %q", d.ClusterID},
		{"topic: %q", d.Topic},
		{"topicFrom: {column: %q}", d.TopicColumn},
		{"topicFrom: {template: %q}", d.TopicTemplate},
	} {
		if field.value != "" {
			fields = append(fields, fmt.Sprintf(field.format, field.value))
		}
	}
	return fmt.Sprintf("to take the table from %s on purpose, write %s: {%s}", DescribeFleet(d.Fleet), path, strings.Join(fields, ", "))
}

// DescribeFleet names a fleet in a message.
func DescribeFleet(name string) string {
	if name == "" {
		return "a fleet without a name"
	}
	return fmt.Sprintf("fleet %q", name)
}
