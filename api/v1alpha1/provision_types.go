package v1alpha1

// Provision names what the operator creates for a fleet.
type Provision struct {
	// table runs "relayfleet schema apply" for this spec: it creates a missing table of a
	// preset, and adds missing columns, indexes, trigger, journal and the grants of the
	// relays' role. {} uses the defaults. Default: the table is left alone.
	// +optional
	Table *ProvisionTable `json:"table,omitempty"`

	// topic creates spec.topic with the fleet's own login, which needs the right Create. An
	// existing topic is never changed. {} uses the defaults. Default: no topic is created.
	// +optional
	Topic *ProvisionTopic `json:"topic,omitempty"`
}

// ProvisionTable configures the creation of the table.
type ProvisionTable struct {
	// ownerURIFrom selects the connection URI of the table's owner. Only the Job mounts it,
	// never a relay. database.tls.mode and caFrom apply to it. Default: the relays' login,
	// which then owns the table.
	// +optional
	OwnerURIFrom *SecretSource `json:"ownerURIFrom,omitempty"`

	// payload is the type of the payload column in a new table: JSON (keeps a document byte
	// for byte), JSONB, Text or Bytea. Default: JSON.
	// +kubebuilder:validation:Enum=JSON;JSONB;Text;Bytea
	// +optional
	Payload string `json:"payload,omitempty"`

	// existingRows decides about the rows of a table that relays have never served by
	// shard: Publish them, or Skip them, which marks them as published. Default: a table
	// whose rows may have been published is not changed, and the fleet waits.
	// +kubebuilder:validation:Enum=Publish;Skip
	// +optional
	ExistingRows string `json:"existingRows,omitempty"`
}

// ProvisionTopic configures the creation of the topic.
type ProvisionTopic struct {
	// partitions is the partition count of a new topic. Default: the broker's.
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=10000
	// +optional
	Partitions int32 `json:"partitions,omitempty"`

	// replicationFactor is the number of replicas of a new topic. Default: the broker's.
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=100
	// +optional
	ReplicationFactor int32 `json:"replicationFactor,omitempty"`
}
