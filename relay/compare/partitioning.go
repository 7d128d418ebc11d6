package compare

import (
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Partitioning says which partitioners would leave a topic's keys where they are. It rests on keys
// and partitions alone, so it includes the records without an id or a row.
type Partitioning struct {
	// Keys is the sum of the distinct keys of each partition.
	Keys       int                  `json:"keys"`
	Configured settings.Partitioner `json:"configured"`
	Fits       []Fit                `json:"fits"`
	// WouldMatch names the setting that fits all keys, if the configured partitioner does not.
	WouldMatch string `json:"wouldMatch,omitempty"`
	// KeysDiffer is set if relays would send other keys or none, so that no partitioner helps.
	KeysDiffer bool `json:"keysDiffer,omitempty"`
}

// Fit is the number of keys that a partitioner would leave in their partitions.
type Fit struct {
	Partitioner settings.Partitioner `json:"partitioner"`
	Keys        int                  `json:"keys"`
}

func newPartitioning(configured settings.Partitioner) Partitioning {
	p := Partitioning{Configured: configured}
	for _, name := range settings.Partitioners() {
		p.Fits = append(p.Fits, Fit{Partitioner: name})
	}
	return p
}

// add counts the keys of one partition. It leaves out empty keys, which librdkafka spreads at
// random like null ones.
func (p *Partitioning) add(records []event.Record, partition int32, partitions []int32) {
	var keys []string
	for _, r := range records {
		if len(r.Key) > 0 {
			keys = append(keys, string(r.Key))
		}
	}
	slices.Sort(keys)
	keys = slices.Compact(keys)
	p.Keys += len(keys)
	for i, fit := range p.Fits {
		p.Fits[i].Keys += publish.KeysAssignedTo(partition, partitions, fit.Partitioner, keys)
	}
	p.WouldMatch = ""
	if fitting := p.Fitting(); len(fitting) > 0 && !slices.Contains(fitting, string(p.Configured)) {
		p.WouldMatch = "kafka.partitioner: " + strings.Join(fitting, " or ")
	}
}

// Fitting returns the partitioners that fit all keys. With few keys, several may do so by chance.
func (p *Partitioning) Fitting() (names []string) {
	for _, fit := range p.Fits {
		if fit.Keys == p.Keys {
			names = append(names, string(fit.Partitioner))
		}
	}
	return names
}
