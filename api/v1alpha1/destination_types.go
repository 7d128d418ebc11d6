package v1alpha1

// Destination protects a table against a fleet that would publish its rows to another
// Kafka cluster or topic.
type Destination struct {
	// protect records this resource, its Kafka cluster, topic and topicFrom in the table
	// relayfleet_destination. A fleet with another destination then cannot take the table,
	// also while this one is suspended. Once the fleet has published, provision creates no
	// table or topic of a new name. Every fleet obeys a record, also without this field.
	// Default: true; false in v1alpha1.
	// +optional
	Protect *bool `json:"protect,omitempty"`

	// replaces names what this fleet replaces on purpose: the destination that another
	// fleet has recorded, or its own previous table or topic. The condition of a fleet that
	// is refused says what to write. Default: nothing.
	// +optional
	Replaces *Replaced `json:"replaces,omitempty"`
}

// Replaced names a recorded destination, or a fleet's previous table.
type Replaced struct {
	// clusterID is the recorded id of the Kafka cluster. Default: that of this fleet's
	// cluster.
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

	// topicFrom is the recorded source of a row's own topic. Default: this fleet's own.
	// +optional
	TopicFrom *TopicFrom `json:"topicFrom,omitempty"`

	// table is the fleet's previous table, as "schema.table". It lets provision create a
	// table of a new name.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=127
	// +optional
	Table string `json:"table,omitempty"`
}

// IsProtected is Protect. The API server has applied its default.
func (d Destination) IsProtected() bool { return d.Protect != nil && *d.Protect }
