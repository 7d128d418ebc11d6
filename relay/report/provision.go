package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/problem"
)

// ProvisionResult is the termination message of a Job of spec.provision.
type ProvisionResult struct {
	ProvisionFailure
	Created Created `json:"created,omitzero"`
}

// ProvisionFailure says why a Job could not create the table or the topic. It is zero after a
// success.
type ProvisionFailure struct {
	Step ProvisionStep `json:"step,omitempty"`
	Code problem.Code  `json:"code,omitempty"`
	// Details qualify Code, as in Health.Details.
	Details []string `json:"details,omitempty"`
	// Previous comes with the code DestinationProtected. It is the table or topic that
	// destination.replaces must name.
	Previous string `json:"previous,omitempty"`
	// Refusal is set too if Previous is a topic that another fleet has recorded for the table.
	Refusal
}

// Created says what a Job has created, also if it has failed afterwards.
type Created struct {
	Table bool `json:"table,omitempty"`
	// Additions is set if the outbox table existed, and the Job has added columns, indexes, the
	// trigger or the relayfleet_* tables.
	Additions bool `json:"additions,omitempty"`
	Topic     bool `json:"topic,omitempty"`
	// Partitions and Replicas are those of the new topic, or 0 if they are unknown. For a topic that
	// existed, each is only set if it deserves a warning.
	Partitions int `json:"partitions,omitempty"`
	Replicas   int `json:"replicas,omitempty"`
	// TooFewInSync says that a partition of the new topic has fewer replicas in sync than its
	// min.insync.replicas.
	TooFewInSync bool `json:"tooFewInSync,omitempty"`
	// Publications lists up to MaxPublications logical replication publications that include the
	// new tables or columns.
	Publications []Publication `json:"publications,omitempty"`
}

// TopicWarnings returns the warnings about the topic, for the log and for Kubernetes events. The
// arguments are what the user has asked for, or zero.
func (c Created) TopicWarnings(partitions, replicas int) (warnings []string) {
	if c.TooFewInSync {
		warnings = append(warnings, "the topic has too few replicas in sync to take a record, so events will wait: "+
			"start the brokers that are down; brokers that are gone but still registered get replicas too, "+
			"so unregister those, and recreate the topic")
	}
	if c.Replicas == 1 && replicas != 1 {
		warnings = append(warnings, "losing a broker would lose events, because the topic has a single replica: "+
			"for production, give it three replicas and min.insync.replicas=2")
	}
	if c.Partitions > 0 && c.Partitions < partitions {
		warnings = append(warnings, fmt.Sprintf("the topic has only %d of the %d partitions that were asked for: "+
			"add the others with kafka-topics.sh --alter, best before the first event, because that moves keys between partitions",
			c.Partitions, partitions))
	}
	return warnings
}

// SingleReplicaRefusal explains StepReplicas. topic names the topic, and accept says how to keep it
// as it is.
func SingleReplicaRefusal(topic, accept string) string {
	return topic + " already exists with a single replica, so losing a broker would lose events; " +
		"a consumer can create such a topic by subscribing first. It has no records yet: " +
		"stop its consumers and delete it, so that the next attempt creates it and asks for three replicas; " +
		"or add replicas with kafka-reassign-partitions.sh, and set min.insync.replicas=2. " +
		"If your brokers keep their data in object storage, one replica is normal, and you should accept the topic. To accept it, " + accept
}

// AcceptInSpec is how a fleet with spec.provision accepts a single replica.
const AcceptInSpec = "set replicationFactor: 1 in spec.provision.topic"

// MaxPublications limits Created.Publications, so that a result fits into the 4,096 bytes of a
// termination message.
const MaxPublications = 3

// Publication is a publication of logical replication, with what is about to be added to it. All
// names are quoted as in SQL.
type Publication struct {
	Name      string   `json:"name"`
	NewTables []string `json:"newTables,omitempty"`
	// AlteredTables are the existing tables that get new columns.
	AlteredTables []string `json:"alteredTables,omitempty"`
}

// Warning tells the user what the publication's subscribers need.
func (p Publication) Warning() string {
	needed := slices.Clone(p.NewTables)
	for _, table := range p.AlteredTables {
		needed = append(needed, "the new columns of "+table)
	}
	return fmt.Sprintf("publication %s includes what is being created, "+
		"so create it on every subscriber too, or replication stops there: %s",
		p.Name, strings.Join(needed, ", "))
}

// ProvisionStep says what has failed, and with which login.
type ProvisionStep string

// The steps, in their order.
const (
	// StepDatabase connects with the relays' login.
	StepDatabase ProvisionStep = "Database"
	// StepOwner connects with the login that makes the table.
	StepOwner ProvisionStep = "Owner"
	// StepSameDatabase checks that both logins lead to the same database.
	StepSameDatabase ProvisionStep = "SameDatabase"
	// StepTable runs `schema apply`.
	StepTable ProvisionStep = "Table"
	// StepBroker looks for the topic.
	StepBroker ProvisionStep = "Broker"
	// StepTopic asks the broker to create it.
	StepTopic ProvisionStep = "Topic"
	// StepReplicas checks that an existing topic has more than one replica. Its failure has no code.
	StepReplicas ProvisionStep = "Replicas"
)
