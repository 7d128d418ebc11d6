package destination

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
)

var original = record{
	OutboxSchema: "public", OutboxTable: "outbox", FleetUID: "1", FleetName: "shop/orders", ClusterID: "prod", Topic: "orders", TopicFromColumn: "topic",
}

func changed(r record, change func(*record)) record {
	change(&r)
	return r
}

func TestJudge(t *testing.T) {
	t.Parallel()
	same := changed(original, func(r *record) { r.FleetUID = "2" })
	otherTopic := changed(same, func(r *record) { r.Topic = "copy" })
	otherCluster := changed(same, func(r *record) { r.ClusterID = "staging" })
	byTemplate := changed(same, func(r *record) { r.TopicFromColumn, r.TopicFromTemplate = "", "{kind}" })
	withoutUID := func(r *record) { r.FleetUID = "" }
	named := changed(original, withoutUID)
	nameless := changed(named, func(r *record) { r.FleetName = "" })
	elsewhere := func(r *record) { r.Topic = "copy" }
	for name, c := range map[string]struct {
		found, own record
		replaces   settings.Replaced
		want       verdict
	}{
		"the recorded fleet changes its topic":    {original, changed(original, elsewhere), settings.Replaced{}, ofThisFleet},
		"a resource that is made again":           {original, same, settings.Replaced{}, sameDestination},
		"the same name with another topic":        {original, otherTopic, settings.Replaced{}, refused},
		"another cluster":                         {original, otherCluster, settings.Replaced{}, refused},
		"another source of topics":                {original, byTemplate, settings.Replaced{}, refused},
		"the topic is named":                      {original, otherTopic, settings.Replaced{Topic: "orders"}, replaced},
		"a wrong topic is named":                  {original, otherTopic, settings.Replaced{Topic: "copy"}, refused},
		"only a table is named":                   {changed(original, func(r *record) { r.Topic = "" }), otherTopic, settings.Replaced{Table: "outbox"}, refused},
		"the topic is named, but not the cluster": {original, otherCluster, settings.Replaced{Topic: "orders"}, refused},
		"the cluster is named":                    {original, otherCluster, settings.Replaced{ClusterID: "prod"}, replaced},
		"the cluster is named, but not the topic": {original, otherTopic, settings.Replaced{ClusterID: "prod"}, refused},
		"the column is named":                     {original, byTemplate, settings.Replaced{TopicFrom: settings.TopicFrom{Column: "topic"}}, replaced},
		"the record has no source of topics":      {changed(original, func(r *record) { r.TopicFromColumn = "" }), byTemplate, settings.Replaced{Topic: "orders"}, replaced},
		"a name with the same destination":        {named, named, settings.Replaced{}, ofThisFleet},
		"a name with another topic":               {named, changed(named, elsewhere), settings.Replaced{}, refused},
		"a name with another cluster":             {named, changed(otherCluster, withoutUID), settings.Replaced{}, refused},
		"a name with another source of topics":    {named, changed(byTemplate, withoutUID), settings.Replaced{}, refused},
		"a name, and the topic is named":          {named, changed(named, elsewhere), settings.Replaced{Topic: "orders"}, replaced},
		"a settings file with a resource's name":  {original, changed(named, elsewhere), settings.Replaced{}, refused},
		"a resource with the name of such a file": {named, otherTopic, settings.Replaced{}, refused},
		"no name with another topic":              {nameless, changed(nameless, elsewhere), settings.Replaced{}, refused},
		"no name with the same destination":       {nameless, nameless, settings.Replaced{}, sameDestination},
	} {
		require.Equal(t, c.want, judge(c.found, c.own, c.replaces), name)
	}
}

// A copy with the original's name would otherwise take shards before its cluster is judged.
func TestOnlyTheRecordedResourceIsAdmittedBeforeItsClusterIsKnown(t *testing.T) {
	t.Parallel()
	require.NoError(t, new(Guard).judgeAll([]record{original}, original, false))
	named := changed(original, func(r *record) { r.FleetUID = "" })
	require.ErrorContains(t, new(Guard).judgeAll([]record{named}, named, false), "has not reported its cluster id")
	require.NoError(t, new(Guard).judgeAll([]record{named}, named, true))
}

func TestPredecessorIsTheNewestRecordOfAFleetThatHasPublished(t *testing.T) {
	t.Parallel()
	published := changed(original, func(r *record) { r.HasPublished = true })
	second := changed(original, func(r *record) { r.OutboxTable, r.RecordedAt = "second", time.Now() })
	typo := changed(original, func(r *record) { r.OutboxTable = "outbx" })

	_, hasPublished := predecessor([]record{original, second}, typo)
	require.False(t, hasPublished)
	_, hasPublished = predecessor([]record{published}, changed(typo, func(r *record) { r.FleetUID = "2" }))
	require.False(t, hasPublished, "another fleet may create its own table")
	previous, _ := predecessor([]record{published, second}, typo)
	require.Equal(t, second, previous, "a name that stays in replaces must not allow a further table")
	previous, _ = predecessor([]record{published}, changed(original, func(r *record) { r.FleetUID = "2" }))
	require.Equal(t, published, previous, "a resource that is made again continues its table")
}
