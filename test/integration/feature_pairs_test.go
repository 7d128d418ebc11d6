package integration

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// features are the optional features, each with its values. Settings accept every combination of
// them.
var features = map[string][]string{
	"delivery":    {"AtLeastOnce", "ExactlyOnce", "inRows"},
	"setup":       {"provision", "create", "migration"},
	"retention":   {"default", "window", "keep"},
	"topics":      {"one", "column", "template"},
	"wakeUp":      {"Auto", "Poll", "Notify"},
	"registry":    {"off", "on"},
	"encodedKeys": {"off", "on"},
	"cloudEvents": {"off", "on"},
	"tracing":     {"off", "on"},
	"rateLimit":   {"off", "on"},
	"partitions":  {"off", "on"},
	"partitioner": {"Murmur2", "CRC32", "FNV1a"},
	"ownSchema":   {"off", "on"},
}

var featureNames = slices.Sorted(maps.Keys(features))

// combination has a value for each feature.
type combination map[string]string

func (c combination) has(feature string) bool { return c[feature] == "on" }

func (c combination) String() string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(c)) {
		if c.has(name) {
			parts = append(parts, name)
		} else if c[name] != "off" {
			parts = append(parts, name+"="+c[name])
		}
	}
	return strings.Join(parts, ",")
}

// pair is a value of one feature with a value of another.
type pair struct{ feature, value, other, otherValue string }

func (c combination) pairs() (pairs []pair) {
	for i, feature := range featureNames {
		for _, other := range featureNames[i+1:] {
			pairs = append(pairs, pair{feature, c[feature], other, c[other]})
		}
	}
	return pairs
}

// coverPairs adds the best of some random combinations until none of them has a new pair. A fixed
// seed keeps the result the same.
func coverPairs() (chosen []combination) {
	type candidate struct {
		combination
		newPairs []pair
	}
	random, candidates := rand.New(rand.NewPCG(1, 1)), make([]candidate, 2000)
	for i := range candidates {
		c := combination{}
		for _, name := range featureNames {
			c[name] = features[name][random.IntN(len(features[name]))]
		}
		candidates[i] = candidate{c, c.pairs()}
	}
	for {
		best := slices.MaxFunc(candidates, func(a, b candidate) int { return cmp.Compare(len(a.newPairs), len(b.newPairs)) })
		if len(best.newPairs) == 0 {
			return chosen
		}
		chosen = append(chosen, best.combination)
		isCovered := func(p pair) bool {
			return best.combination[p.feature] == p.value && best.combination[p.other] == p.otherValue
		}
		for i := range candidates {
			candidates[i].newPairs = slices.DeleteFunc(candidates[i].newPairs, isCovered)
		}
	}
}

// coverValues returns those of the combinations that have a value which no earlier one has.
func coverValues(combinations []combination) (chosen []combination) {
	for _, c := range combinations {
		isNew := func(feature string) bool {
			return !slices.ContainsFunc(chosen, func(earlier combination) bool { return earlier[feature] == c[feature] })
		}
		if slices.ContainsFunc(featureNames, isNew) {
			chosen = append(chosen, c)
		}
	}
	return chosen
}

// withTableOrder returns copies of enough combinations to pair ordering mode Table with each value
// of each feature. The mode is not among features, because claims in rows refuse it.
func withTableOrder(combinations []combination) (copies []combination) {
	byShard := slices.DeleteFunc(slices.Clone(combinations), func(c combination) bool { return c["delivery"] == "inRows" })
	for _, c := range coverValues(byShard) {
		c = maps.Clone(c)
		c["wholeTable"] = "on"
		copies = append(copies, c)
	}
	return copies
}

func requireEveryPair(t *testing.T, combinations []combination) {
	t.Helper()
	var all int
	for i, feature := range featureNames {
		for _, other := range featureNames[i+1:] {
			all += len(features[feature]) * len(features[other])
		}
	}
	covered := map[pair]bool{}
	for _, c := range combinations {
		for _, p := range c.pairs() {
			covered[p] = true
		}
	}
	require.Len(t, covered, all)
	t.Logf("%d fleets cover %d pairs", len(combinations), all)
}
