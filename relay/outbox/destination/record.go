package destination

import (
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// record is a row of relayfleet_destination.
type record struct {
	// StoredIn is the schema of the table that has the row.
	StoredIn string `db:"-"`

	OutboxSchema, OutboxTable                            string
	FleetUID, FleetName                                  string
	ClusterID, Topic, TopicFromColumn, TopicFromTemplate string
	// HasPublished says that a protected fleet has published events of the outbox.
	HasPublished bool
	RecordedAt   time.Time
}

// recordOf returns the record that a fleet wants, except for what only the broker and the relay
// know.
func recordOf(s settings.Settings) record {
	from := s.EffectiveTopicFrom()
	return record{
		OutboxSchema: s.Table.Schema, OutboxTable: s.Table.Name, FleetUID: s.Fleet.UID, FleetName: s.Fleet.String(),
		Topic: s.Topic, TopicFromColumn: from.Column, TopicFromTemplate: from.Template,
	}
}

func (r record) outbox() outbox.Table {
	return outbox.Table{Schema: r.OutboxSchema, Name: r.OutboxTable}
}

func (r record) topicFrom() settings.TopicFrom {
	return settings.TopicFrom{Column: r.TopicFromColumn, Template: r.TopicFromTemplate}
}

func (r record) reported() *report.Destination {
	return &report.Destination{
		Fleet: r.FleetName, ClusterID: r.ClusterID, Topic: r.Topic, TopicColumn: r.TopicFromColumn, TopicTemplate: r.TopicFromTemplate,
	}
}

// hasSameFleet compares names only between fleets without the operator: a copy of a resource can
// have the original's name.
func (r record) hasSameFleet(other record) bool {
	if r.FleetUID != "" || other.FleetUID != "" {
		return r.FleetUID == other.FleetUID
	}
	return r.FleetName != "" && r.FleetName == other.FleetName
}

// hasSameResource says whether both records are of one OutboxRelay. Only its UID proves that a
// fleet is no copy, because a copied settings file has the original's name.
func (r record) hasSameResource(other record) bool { return r.FleetUID != "" && r.hasSameFleet(other) }

func (r record) hasSameTopics(other record) bool {
	return r.Topic == other.Topic && r.topicFrom() == other.topicFrom()
}

// hasSameContent ignores where and when the records were stored.
func (r record) hasSameContent(other record) bool {
	r.StoredIn, r.RecordedAt = other.StoredIn, other.RecordedAt
	return r == other
}

// verdict is what a record means for a fleet; doc.go has the table.
type verdict int

const (
	refused verdict = iota
	ofThisFleet
	sameDestination
	replaced
)

func judge(found, own record, replaces settings.Replaced) verdict {
	replaces.Table = "" // It allows a new table, and says nothing about a destination.
	namesEveryChange := isNamed(replaces.ClusterID, found.ClusterID, own.ClusterID) &&
		isNamed(replaces.Topic, found.Topic, own.Topic) &&
		isNamed(replaces.TopicFrom, found.topicFrom(), own.topicFrom())
	isUnchanged := found.ClusterID == own.ClusterID && found.hasSameTopics(own)
	switch {
	case found.hasSameResource(own), found.hasSameFleet(own) && isUnchanged:
		return ofThisFleet
	case isUnchanged:
		return sameDestination
	case replaces != settings.Replaced{} && namesEveryChange:
		return replaced
	default:
		return refused
	}
}

// isNamed says whether destination.replaces covers one part of a record, such as its topic. The
// user must have written the recorded value, and may leave it out only if that part does not
// change, or if the record has no value for it.
func isNamed[T comparable](written, recorded, own T) bool {
	var none T
	mayBeOmitted := recorded == own || recorded == none
	return written == recorded || (written == none && mayBeOmitted)
}

// predecessor returns the record that says what a fleet has published to so far: that of its table,
// or else the fleet's newest. It reports false if nothing has been published, because a fleet may
// correct its names until then.
func predecessor(all []record, own record) (record, bool) {
	if i := slices.IndexFunc(all, func(r record) bool { return r.outbox() == own.outbox() }); i >= 0 && all[i].HasPublished {
		return all[i], true
	}
	ofFleet := slices.DeleteFunc(slices.Clone(all), func(r record) bool {
		areNameless := r.FleetUID+r.FleetName+own.FleetUID+own.FleetName == ""
		belongsToFleet := r.hasSameFleet(own) || (areNameless && r.hasSameTopics(own))
		return !belongsToFleet
	})
	if !slices.ContainsFunc(ofFleet, func(r record) bool { return r.HasPublished }) {
		return record{}, false
	}
	return slices.MaxFunc(ofFleet, func(a, b record) int { return a.RecordedAt.Compare(b.RecordedAt) }), true
}
