package v1beta1

// Destination protects a table against a fleet that would publish its rows to another
// Kafka cluster or topic.
type Destination struct {
	// protect records this resource and its Kafka cluster, topic and topicFrom in the
	// relayfleet_destination table. A fleet with a different destination then cannot take over
	// the outbox, even while this one is suspended. Once the fleet has published, provision
	// refuses to create a table or topic with a new name. Fleets respect an existing record
	// whatever this field says. Default: true.
	// +kubebuilder:default=true
	// +optional
	Protect *bool `json:"protect,omitempty"`

	// replaces confirms an intended change by naming what this fleet replaces: the destination
	// recorded by another fleet, or its own previous table or topic. If a fleet is refused, its
	// condition tells you what to set here. Default: nothing.
	// +optional
	Replaces *Replaced `json:"replaces,omitempty"`
}

// Replaced names a recorded destination, or a fleet's previous table.
type Replaced struct {
	// clusterID is the recorded id of the Kafka cluster. Default: this fleet's cluster.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:Pattern=`^[ -~]*$`
	// +optional
	ClusterID string `json:"clusterID,omitempty"`

	// topic is the recorded topic. Default: spec.topic.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=249
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-zA-Z0-9._-]+$') && self != '.' && self != '..'",message="write a Kafka topic name: letters, digits, '.', '_' and '-', and not just dots"
	// +optional
	Topic string `json:"topic,omitempty"`

	// topicFrom is the recorded topicFrom. Default: this fleet's own.
	// +optional
	TopicFrom *TopicFrom `json:"topicFrom,omitempty"`

	// table is the fleet's previous table, as "schema.table". It allows provision to create a
	// table with a new name.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=127
	// +optional
	Table string `json:"table,omitempty"`
}

// IsProtected is Protect. The API server has applied its default.
func (d Destination) IsProtected() bool { return d.Protect != nil && *d.Protect }
