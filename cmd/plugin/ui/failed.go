package ui

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"

	"k8s.io/utils/ptr"

	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
)

const (
	maxGroupedEvents = 1000
	// maxPatternLength is the limit of an OutboxReplay's selection.errorPattern.
	maxPatternLength = 200
)

type failedEvents struct {
	Groups []*failedGroup `json:"groups,omitempty"`
	// OnlyOldest is set if there were too many events to group. It says how many were grouped.
	OnlyOldest int `json:"onlyOldest,omitempty"`
}

type failedGroup struct {
	Error   string    `json:"error"`
	Pattern string    `json:"pattern"`
	Count   int       `json:"count"`
	Newest  time.Time `json:"newest,omitzero"`
	// Blocked counts the later events that this group blocks.
	Blocked int64 `json:"blocked"`
	// IDs begins with the events that block the most.
	IDs []string `json:"ids"`
}

func (s *Server) failedGroups(ctx context.Context, r request) (any, error) {
	events, err := s.failedEvents(r.cluster, ctx, r.key, fleet.FailedFilter{Limit: maxGroupedEvents + 1})
	return groupByError(events), err
}

var errNotFailed = errors.New("no FAILED event has this id: it may have been replayed or discarded")

func (s *Server) failedEvent(ctx context.Context, r request) (any, error) {
	events, err := s.failedEvents(r.cluster, ctx, r.key, fleet.FailedFilter{IDs: []string{r.query.Get("id")}, Limit: 1})
	if err != nil || len(events) == 0 {
		return nil, cmp.Or(err, errNotFailed)
	}
	return events[0], nil
}

// recordSize matches the size in the error of a record that is too large. The size is masked, so
// that all such errors fall into one group.
var recordSize = regexp.MustCompile(`has \d+ bytes`)

// groupByError groups FAILED events by their error text, the largest group first.
func groupByError(events []fleet.FailedEvent) (all failedEvents) {
	if len(events) > maxGroupedEvents {
		events, all.OnlyOldest = events[:maxGroupedEvents], maxGroupedEvents
	}
	slices.SortStableFunc(events, func(a, b fleet.FailedEvent) int { return cmp.Compare(ptr.Deref(b.Blocked, 0), ptr.Deref(a.Blocked, 0)) })
	byError := map[string]*failedGroup{}
	for _, event := range events {
		text := recordSize.ReplaceAllString(event.Error, "has … bytes")
		group := byError[text]
		if group == nil {
			group = &failedGroup{Error: text, Pattern: likePattern(event.Error)}
			byError[text], all.Groups = group, append(all.Groups, group)
		}
		group.Blocked += ptr.Deref(event.Blocked, 0)
		group.Count++
		group.IDs = append(group.IDs, event.ID)
		if event.FailedAt != nil && event.FailedAt.After(group.Newest) {
			group.Newest = *event.FailedAt
		}
	}
	slices.SortStableFunc(all.Groups, func(a, b *failedGroup) int { return cmp.Compare(b.Count, a.Count) })
	return all
}

// likePattern returns the narrowest LIKE pattern that matches an error, whatever record size it
// names. Relays use LIKE without an escape character, so a literal "%" has to be matched by "_".
func likePattern(text string) string {
	pattern := []rune(recordSize.ReplaceAllString(strings.ReplaceAll(text, "%", "_"), "has % bytes"))
	if len(pattern) > maxPatternLength {
		return string(pattern[:maxPatternLength-1]) + "%"
	}
	return string(pattern)
}
