package report

import "github.com/relayfleet/relayfleet/relay/problem"

// ProvisionFailure is the termination message of a Job that could not create the table or the topic.
type ProvisionFailure struct {
	Step ProvisionStep `json:"step"`
	Code problem.Code  `json:"code"`
	// Details are those of Health.
	Details []string `json:"details,omitempty"`
}

// ProvisionStep says what has failed, and with which login.
type ProvisionStep string

// The steps, in their order.
const (
	// StepDatabase connects with the relays' login.
	StepDatabase ProvisionStep = "Database"
	// StepOwner connects with the login that makes the table.
	StepOwner ProvisionStep = "Owner"
	// StepSameDatabase compares the two connections.
	StepSameDatabase ProvisionStep = "SameDatabase"
	// StepTable runs `schema apply`.
	StepTable ProvisionStep = "Table"
	// StepBroker looks for the topic.
	StepBroker ProvisionStep = "Broker"
	// StepTopic asks the broker to create it.
	StepTopic ProvisionStep = "Topic"
)
