package compare

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Report is the result of a comparison, and the JSON output of the command.
type Report struct {
	// Compared counts the Kafka records whose row was found in the table. Different counts those
	// among them that a relay would send differently.
	Compared  int `json:"compared"`
	Different int `json:"different"`
	// SameDocument counts the records that differ only in how the same JSON document is written.
	SameDocument int     `json:"sameDocument"`
	Topics       []Topic `json:"topics"`
	// Unordered is set if relays would not keep the order of a key's events, or that of keyless
	// records in a topic's only partition.
	Unordered bool `json:"unordered,omitempty"`
	// Complete says that every record that was read was compared, and that each topic was searched
	// for missing rows.
	Complete bool `json:"complete"`
	// Warnings say what would change for consumers although no record differs.
	Warnings []string `json:"-"`

	missingColumns error
}

// Topic is the result for one topic.
type Topic struct {
	Name string `json:"name"`
	// Problem says why the topic could not be read.
	Problem string `json:"problem,omitempty"`
	// Records is the number of records read: the sum of WithoutID, WithoutRow and Compared.
	Records      int          `json:"records"`
	WithoutID    int          `json:"withoutID"`
	WithoutRow   int          `json:"withoutRow"`
	Compared     int          `json:"compared"`
	Different    int          `json:"different"`
	SameDocument int          `json:"sameDocument"`
	Differences  []Difference `json:"differences"`
	// Partitioning is nil if the topic has only one partition, or no record with a key.
	Partitioning *Partitioning `json:"partitioning,omitempty"`
	// ByContent counts the compared records that have no id header. WithoutID leaves them out.
	ByContent int `json:"byContent,omitempty"`
	// AddedHeaders names the headers that relays would add to those records, which is no difference.
	AddedHeaders []string `json:"addedHeaders,omitempty"`
	// Lacking counts the published rows without a record, unless the topic MayBeCompacted or the
	// table is WithoutMark, which means that it marks no row as published.
	Lacking        int  `json:"lacking,omitempty"`
	MayBeCompacted bool `json:"mayBeCompacted,omitempty"`
	WithoutMark    bool `json:"withoutMark,omitempty"`
	// Sample is set if none of the records was compared, or if only some match by content.
	Sample *Sample `json:"sample,omitempty"`

	// isSearched says that the search for published rows without a record has run.
	isSearched bool
}

// Sample describes the newest record without a row, and one that relays would make of any row.
type Sample struct {
	InTopic   string `json:"inTopic"`
	FromRelay string `json:"fromRelay"`
}

// Part is the part of a record that differs.
type Part string

// The parts of a record. PartEvent means that relays would not send the record at all.
const (
	PartEvent     Part = "event"
	PartTopic     Part = "topic"
	PartKey       Part = "key"
	PartPartition Part = "partition"
	PartValue     Part = "value"
	PartHeader    Part = "header"
)

// Difference is one way in which records of a topic differ.
type Difference struct {
	Part Part `json:"part"`
	// Header is the name of the header that differs, if Part is PartHeader.
	Header string `json:"header,omitempty"`
	Detail string `json:"detail"`
	// SameDocument is set if both values are the same JSON document, only formatted differently.
	// Members that are null or an empty array count as absent.
	SameDocument bool `json:"sameDocument,omitempty"`
	// WouldMatch names a setting that would remove the difference, such as "encoding.key: JSON".
	WouldMatch string  `json:"wouldMatch,omitempty"`
	Records    int     `json:"records"`
	Example    Example `json:"example"`
}

// Example is one record with a difference.
type Example struct {
	ID        string `json:"id"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
	// InTopic and FromRelay are the two versions of the differing part, formatted for display.
	InTopic   string `json:"inTopic,omitempty"`
	FromRelay string `json:"fromRelay,omitempty"`
}

func (r *Report) add(t Topic) {
	r.Compared += t.Compared
	r.Different += t.Different
	r.SameDocument += t.SameDocument
	r.Complete = r.Complete && t.isSearched && t.Compared == t.Records
	r.Topics = append(r.Topics, t)
}

// LeftToJudge says what an incomplete check leaves to the user.
func (r Report) LeftToJudge() string {
	var questions []string
	var unchecked int
	for _, t := range r.Topics {
		unchecked += t.Records - t.Compared
	}
	if unchecked > 0 {
		questions = append(questions, fmt.Sprintf("whether the records that were not compared (%d) are another producer's, "+
			"or have the same form as those of relays", unchecked))
	}
	if len(r.Topics) == 0 || slices.ContainsFunc(r.Topics, func(t Topic) bool { return !t.isSearched }) {
		questions = append(questions, "whether the publisher sends every row, and uses no other topic")
	}
	return strings.Join(questions, ", and ")
}

// add counts one compared record.
func (t *Topic) add(record Example, differences []Difference) {
	t.Compared++
	if len(differences) > 0 {
		t.Different++
	}
	if len(differences) == 1 && differences[0].SameDocument {
		t.SameDocument++
	}
	for _, d := range differences {
		at := slices.IndexFunc(t.Differences, func(known Difference) bool {
			isSamePart := known.Part == d.Part && known.Header == d.Header
			return isSamePart && known.Detail == d.Detail && known.WouldMatch == d.WouldMatch
		})
		if at < 0 {
			d.Example.ID, d.Example.Partition, d.Example.Offset = record.ID, record.Partition, record.Offset
			at, t.Differences = len(t.Differences), append(t.Differences, d)
		}
		t.Differences[at].Records++
	}
}

// copyRecipe ends the errors that a publisher causes by deleting its rows.
const copyRecipe = "; if the publisher deletes its rows, compare a copy of them: " +
	"docs/guides/existing-tables-recipes.md#a-publisher-that-deletes-its-rows"

// Err is nil if records were compared in every topic that has some, none of them differs, every
// topic could be read, and none lacks published rows or needs other keys or another partitioner.
func (r Report) Err() error {
	var failures []error
	var extent string
	if r.SameDocument == r.Different {
		extent = ", but only in how the same JSON document is written"
	}
	if r.Different == 1 {
		failures = append(failures, fmt.Errorf("1 record of %d differs%s", r.Compared, extent))
	} else if r.Different > 1 {
		failures = append(failures, fmt.Errorf("%d of %d records differ%s", r.Different, r.Compared, extent))
	}
	for _, t := range r.Topics {
		if t.Problem != "" {
			failures = append(failures, fmt.Errorf("topic %q could not be read", t.Name))
		}
		if t.Records > 0 && t.Compared == 0 && r.Compared > 0 {
			failures = append(failures, fmt.Errorf("no record of topic %q was compared", t.Name))
		}
		if t.Lacking > 0 {
			failures = append(failures, fmt.Errorf("topic %q lacks %d of the published rows", t.Name, t.Lacking))
		}
		if p := t.Partitioning; p != nil && p.KeysDiffer && t.Compared == 0 {
			failures = append(failures, fmt.Errorf("topic %q has keys, and relays would send none; set mapping.columns.key", t.Name))
		}
		if p := t.Partitioning; p != nil && p.WouldMatch != "" {
			failures = append(failures, fmt.Errorf("keys of topic %q would move to other partitions; set %s", t.Name, p.WouldMatch))
		}
	}
	nothing := "nothing was compared"
	if slices.ContainsFunc(r.Topics, func(t Topic) bool { return t.Partitioning != nil }) {
		nothing += " but the partitions of keys"
	}
	switch {
	case r.missingColumns != nil:
		failures = append(failures, fmt.Errorf("%s: %w", nothing, r.missingColumns))
	case len(r.Topics) == 0:
		failures = append(failures, errors.New("nothing was compared: no row names a topic; "+
			"have the application keep its rows, or name the topics with --for-topic"+copyRecipe))
	case r.Compared == 0 && r.hasOnlyRecordsWithoutID():
		failures = append(failures, errors.New(nothing+": no record has an id header, or the content of exactly one row"+copyRecipe))
	case r.Compared == 0:
		failures = append(failures, errors.New(nothing+": no record has the id of a row; "+
			"check mapping.columns.eventID, and compare after new events are published"+copyRecipe))
	}
	return errors.Join(failures...)
}

func (r Report) hasOnlyRecordsWithoutID() bool {
	var records, withoutID int
	for _, t := range r.Topics {
		records, withoutID = records+t.Records, withoutID+t.WithoutID
	}
	return records > 0 && withoutID == records
}
