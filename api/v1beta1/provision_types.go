package v1beta1

// Provision names what the operator creates for a fleet.
type Provision struct {
	// table runs "relayfleet schema apply" for this spec, which creates the preset's table or
	// adds missing columns, indexes, the trigger, the journal and grants for the relays' role.
	// Set it to {} for the defaults. Default: the table is left alone.
	// +optional
	Table *ProvisionTable `json:"table,omitempty"`

	// topic creates spec.topic with the fleet's own login, which needs the Create permission. An
	// existing topic is never changed. Set it to {} for the defaults. Default: no topic is
	// created.
	// +optional
	Topic *ProvisionTopic `json:"topic,omitempty"`
}

// ProvisionTable configures the creation of the table.
type ProvisionTable struct {
	// ownerURIFrom selects the connection URI of the table's owner, which is used with
	// database.tls.mode and caFrom. Only the Job mounts it, so relays never see it. Default: the
	// relays' login, which then owns the table.
	// +optional
	OwnerURIFrom *SecretSource `json:"ownerURIFrom,omitempty"`

	// payload is the type of the payload column in a new table: JSON (keeps a document byte
	// for byte), JSONB, Text or Bytea. Default: JSON.
	// +kubebuilder:validation:Enum=JSON;JSONB;Text;Bytea
	// +optional
	Payload string `json:"payload,omitempty"`

	// existingRows decides what happens to existing rows when relays first claim a table by
	// shard. Publish sends them, and Skip marks them as published. Default: if the rows may have
	// been published already, the table is left alone and the fleet waits.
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

	// replicationFactor is the number of replicas of a new topic. With three or more, the topic
	// gets a min.insync.replicas of at least 2. A higher default of the brokers wins over our
	// default if the login has DescribeConfigs. Set it to 1 to accept an existing topic with a
	// single replica. Default: 3, or one on each broker if there are fewer.
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=100
	// +optional
	ReplicationFactor int32 `json:"replicationFactor,omitempty"`
}
