package encode

import (
	"context"
	"errors"
	"time"

	"github.com/relayfleet/relayfleet/relay/encode/registry"
	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// recentFor is how long later batches reuse a fetched list of a subject's versions. Without it, an
// application that still writes an earlier version would cause requests for each of its commits.
const recentFor = 2 * time.Second

// schemaSource looks up a schema. The result must have been fetched at or after notBefore.
type schemaSource func(key registry.Key, notBefore time.Time) (*registry.Schema, *registry.Failure)

// mayBeOfEarlierVersion reports whether to try earlier schema versions for a payload that the
// latest one has rejected. Normally that is done only for unknown or missing fields, because an
// invalid value might slip through a version that lacks its field. It is always done for a batch
// that is being resent, whose events may already be in the topic.
func (f *framer) mayBeOfEarlierVersion(misfit error) bool {
	return f.isRepeat || registry.OnlyMembersDiffer(misfit)
}

// tryRecentEarlierVersions tries to encode the payload with a cached earlier version, and sends no
// request. It does nothing unless the latest version and the list of versions are recent.
func (f *framer) tryRecentEarlierVersions(e *event.Event, latest *lookup, recordName string) (isFramed bool) {
	notBefore := f.began.Add(-recentFor)
	recent, _ := f.registry.Cached(latest.key, notBefore)
	isStillLatest := recent != nil && recent.ID == latest.schema.ID
	if !isStillLatest || !recent.AllowsEarlier {
		return false
	}
	isFramed, _ = f.frameWithEarlierVersion(e, latest, recordName, f.registry.Cached, notBefore)
	return isFramed
}

// tryEarlierVersions tries to encode the payload with earlier schema versions, and fetches them if
// needed. latest must have been read after the claim. Any failed read counts as an outage, because
// the unreadable version may be the one that fits.
func (f *framer) tryEarlierVersions(
	ctx context.Context, e *event.Event, latest *lookup, recordName string,
) (isFramed bool, _ *registry.Failure) {
	read := func(key registry.Key, notBefore time.Time) (*registry.Schema, *registry.Failure) {
		return f.read(ctx, key, notBefore)
	}
	isFramed, failure := f.frameWithEarlierVersion(e, latest, recordName, read, f.began)
	if failure != nil {
		return false, &registry.Failure{Problem: failure.Problem, IsOutage: true}
	}
	return isFramed, nil
}

// frameWithEarlierVersion encodes the payload with the newest earlier version that fits. The list
// of versions must have been read since listedSince. The versions themselves never change, so any
// cached copy will do.
func (f *framer) frameWithEarlierVersion(
	e *event.Event, latest *lookup, recordName string, source schemaSource, listedSince time.Time,
) (isFramed bool, _ *registry.Failure) {
	if !latest.schema.AllowsEarlier {
		return false, nil
	}
	list, failure := source(registry.Key{Subject: latest.key.Subject, ListsVersions: true}, listedSince)
	if list == nil {
		return false, failure
	}
	for _, version := range latest.schema.EarlierVersions(list) {
		key := registry.Key{Subject: latest.key.Subject, Version: version}
		schema, failure := source(key, time.Time{})
		switch {
		case failure != nil && errors.Is(failure.Err, registry.ErrRules):
			return false, nil // The payload may be one that this version would encrypt.
		case failure != nil && failure.Code == problem.SchemaUnusable && !failure.MayBeHidden:
			// This version is unusable, and no missing permission explains that. Try the next one.
		case schema == nil:
			return false, failure
		case schema.ContentType == latest.schema.ContentType:
			if err := f.tryEncode(e, schema, recordName); err == nil {
				f.registry.CountEarlierVersion(key)
				return true, nil
			}
		}
	}
	return false, nil
}
