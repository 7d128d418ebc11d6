package settings

// Destination protects a table against a fleet that would publish its rows to another Kafka cluster
// or topic.
type Destination struct {
	// Protect records the fleet and its destination in the relayfleet_destination table. Relays
	// respect an existing record whatever this key says. Default: true.
	Protect *bool `json:"protect,omitempty"`
	// Replaces confirms an intended change by naming what the fleet replaces. If a relay is refused,
	// its log tells you what to set here.
	Replaces Replaced `json:"replaces,omitzero"`
}

// Replaced names a recorded destination, or the fleet's previous table.
type Replaced struct {
	// ClusterID is the recorded id of the Kafka cluster. Default: the fleet's own cluster.
	ClusterID string `json:"clusterID,omitempty"`
	// Topic is the recorded topic. Default: the fleet's own.
	Topic string `json:"topic,omitempty"`
	// TopicFrom is the recorded topicFrom. Default: the fleet's own.
	TopicFrom TopicFrom `json:"topicFrom,omitzero"`
	// Table is the fleet's previous table, as schema.name. It allows --create to create a table with a
	// new name.
	Table string `json:"table,omitempty"`
}

// IsProtected reports whether Protect is set and true.
func (d Destination) IsProtected() bool { return d.Protect != nil && *d.Protect }

// EffectiveTopicFrom returns the column or template that gives each row its topic, whether it is
// set in topicFrom or in the mapping.
func (s Settings) EffectiveTopicFrom() TopicFrom {
	m := s.TableMapping()
	if m.TopicTemplate != "" {
		return TopicFrom{Template: m.TopicTemplate}
	}
	return TopicFrom{Column: m.Topic}
}

// maxClusterID is the longest accepted cluster id. Kafka generates 22 characters, but other brokers
// choose longer ids.
const maxClusterID = 255

func (p *problems) replaced(r Replaced) {
	const path = "destination.replaces."
	p.check(len(r.ClusterID) <= maxClusterID, path+"clusterID", "must be at most %d bytes long", maxClusterID)
	if r.Topic != "" {
		p.topic(path+"topic", r.Topic)
	}
	p.check(r.TopicFrom.Column == "" || r.TopicFrom.Template == "", path+"topicFrom", "write only one of column and template")
}
