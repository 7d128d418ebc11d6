package encode

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/encode/registry"
	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/limit"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	// readTime is the period in which a batch may start requests for schemas. After it, events that
	// need another request are retried later, so that the rest can be published.
	readTime = 2 * time.Second
	// An event that waits for the registry or for a pin is retried after a quarter of its age, within
	// these bounds.
	minRetryAfter, maxRetryAfter = 2 * time.Second, 30 * time.Second
)

// framer encodes the keys and payloads of one batch. To frame a value is to put it into the
// registry's wire format: a zero byte, the schema's id, and the encoded value.
type framer struct {
	*Encoder

	deadline *event.Deadline
	began    time.Time
	// isRepeat is set if the batch is being resent from the exactly-once journal.
	isRepeat bool
	// firstRead is when the batch first needed a schema that was not cached.
	firstRead time.Time
	// lookups caches the result for each schema, so that a batch asks for it at most twice.
	lookups map[lookupKey]*lookup
	values  []byte
}

// lookupKey identifies a schema within a batch, by its id or by the parts of its subject's name.
type lookupKey struct {
	topic, recordName string
	id                int
	// scalarSuffix is the subject's suffix when a key or payload is encoded as a single Avro value.
	scalarSuffix string
}

type lookup struct {
	key     registry.Key
	schema  *registry.Schema
	failure *registry.Failure
	// isFresh is set once the lookup has been refreshed after the batch was claimed.
	isFresh bool
}

func (enc *Encoder) newFramer(deadline *event.Deadline, isRepeat bool) *framer {
	f := &framer{Encoder: enc, deadline: deadline, began: time.Now(), isRepeat: isRepeat, values: enc.values}
	if enc.registry != nil {
		size := 0
		for i := range enc.events {
			size += registry.FrameBytes + len(enc.events[i].Payload)
		}
		f.lookups, f.values = map[lookupKey]*lookup{}, slices.Grow(f.values, size)
	}
	return f
}

// frame puts the payload into the registry's wire format, unless the application has already done
// so. It returns a refusal if the event cannot be sent.
func (f *framer) frame(ctx context.Context, e *event.Event, recordName string) *event.Outcome {
	if e.Payload == nil {
		return nil
	}
	id, looksFramed := registry.FramedID(e.Payload)
	switch {
	case !looksFramed && f.settings.CloudEvents != nil && structuredContentType(e) != "":
		// The payload has no schema id, and its content type says that it is a whole CloudEvent.
		return f.leaveUnframed(ctx, e, recordName)
	case !looksFramed:
		return f.waitForPinOr(ctx, e, recordName, f.encode(ctx, e, recordName))
	case f.settings.SchemaRegistry.AvroInput == settings.AvroFromBinary:
		return f.frameUnlessFramed(ctx, e, recordName, id)
	}
	known := f.lookUpID(ctx, id)
	switch {
	case known.failure == nil:
		return nil
	case !isUnknownID(known.failure):
		return wait(e, known.failure)
	}
	const reason = problem.WhyUnknownFrame + "that the registry shows to this login; " +
		"for unframed Avro, set schemaRegistry.avroInput to Binary"
	return cmp.Or(f.waitIfHidden(ctx, e, recordName, known.failure), reject(reason))
}

// frameUnlessFramed handles binary Avro that looks framed already. Unframed Avro can begin with a
// zero byte too, so it tries both interpretations, and rejects a payload that is valid in both.
func (f *framer) frameUnlessFramed(ctx context.Context, e *event.Event, recordName string, id int) *event.Outcome {
	framed := *e
	refusal := f.encode(ctx, &framed, recordName)
	// Ask the registry whether the leading bytes are a real schema id. To avoid a request per
	// payload, skip this if the payload is valid unframed Avro and the supposed id is above that of
	// its subject's schema, and so is not that of an earlier version.
	if ownID, _ := registry.FramedID(framed.Payload); refusal != nil || id <= ownID {
		switch known := f.lookUpID(ctx, id); {
		case known.failure == nil && known.schema.Frames(e.Payload) && refusal == nil:
			return f.waitForPinOr(ctx, e, recordName, reject(problem.WhyAmbiguousFrame+
				"if the application frames it, remove schemaRegistry.avroInput"))
		case known.failure == nil && known.schema.Frames(e.Payload):
			return nil
		case known.failure == nil:
		case !isUnknownID(known.failure):
			return wait(e, known.failure)
		case refusal != nil:
			refusal = cmp.Or(f.waitIfHidden(ctx, e, recordName, known.failure), refusal)
		}
	}
	*e = framed
	return f.waitForPinOr(ctx, e, recordName, refusal)
}

// waitForPinOr returns a retry if the event's subject needs a pinned version, and otherwise the
// outcome of encoding the event. That outcome says nothing without the pin, because the payload was
// checked against a version that may not have written it.
func (f *framer) waitForPinOr(ctx context.Context, e *event.Event, recordName string, outcome *event.Outcome) *event.Outcome {
	if f.settings.SchemaRegistry.AvroInput != settings.AvroFromBinary {
		return outcome
	}
	found, noSubject := f.lookUpSubject(ctx, e, recordName)
	if noSubject != nil || found.schema == nil || !found.schema.NeedsPin {
		return outcome
	}
	reason := f.registry.WaitForPin(found.key.Subject)
	return &event.Outcome{Kind: event.RetriableError, Reason: reason, RetryAfter: retryAfter(e)}
}

func (f *framer) lookUpID(ctx context.Context, id int) *lookup {
	known := f.lookUp(ctx, lookupKey{id: id}, registry.Key{ID: id})
	if known.failure != nil {
		f.refresh(ctx, known)
	}
	return known
}

// isUnknownID is true for the answers that registries give for an id that does not exist. With
// access control, Redpanda's is 403.
func isUnknownID(failure *registry.Failure) bool { return !failure.IsOutage || failure.IsForbidden }

// waitIfHidden returns a retry if a missing permission may explain why the payload's schema id is
// unknown, and nil if the payload is at fault. A registry answers alike for missing and hidden ids,
// so this checks whether the event's own subject is readable.
func (f *framer) waitIfHidden(ctx context.Context, e *event.Event, recordName string, unknownID *registry.Failure) *event.Outcome {
	own, noSubject := f.lookUpSubject(ctx, e, recordName)
	if noSubject == nil {
		f.refresh(ctx, own)
		if own.failure != nil {
			return wait(e, own.failure)
		}
	}
	// The id may belong to another subject, which this login cannot read. Retrying the event gives
	// an administrator time to grant access.
	mayLackPermission := unknownID.IsForbidden || (unknownID.MayBeHidden && noSubject != nil)
	if mayLackPermission {
		return &event.Outcome{
			Kind:   event.RetriableError,
			Reason: fmt.Sprintf(problem.WhySchemaHidden, unknownID.Err),
		}
	}
	return nil
}

// subjectName matches the subject names that relays accept. It is stricter than registries, whose
// servers and proxies differ in how they treat other characters in a path.
var subjectName = regexp.MustCompile(`^\.*[\w$-][\w$.-]*$`)

const maxSubjectBytes = 500

func (f *framer) lookUpSubject(ctx context.Context, e *event.Event, recordName string) (*lookup, *event.Outcome) {
	config, at := f.settings.SchemaRegistry, lookupKey{topic: cmp.Or(e.Topic, f.settings.Topic), recordName: recordName}
	if found := f.lookups[at]; found != nil {
		return found, nil
	}
	subject := config.SubjectStrategy.Subject(at.topic, recordName)
	if recordName == "" && config.SubjectStrategy != settings.SubjectByTopic {
		return nil, reject(problem.WhyNoRecordName + "the column or header of schemaRegistry.recordNameFrom is missing or empty")
	}
	if len(subject) > maxSubjectBytes || !subjectName.MatchString(subject) {
		return nil, reject(problem.WhyNameNotInSubject + "use letters, digits, '.', '_', '$' and '-'")
	}
	return f.lookUp(ctx, at, registry.Key{Subject: subject}), nil
}

func (f *framer) encode(ctx context.Context, e *event.Event, recordName string) *event.Outcome {
	found, refusal := f.lookUpSubject(ctx, e, recordName)
	if refusal != nil {
		return refusal
	}
	err := f.tryEncode(e, found.schema, recordName)
	// The cached schema may be out of date, but no other version helps a payload that exceeds a
	// limit.
	shouldRefreshSchema := err != nil && !found.isFresh && !limit.IsExceeded(err)
	if shouldRefreshSchema {
		if f.mayBeOfEarlierVersion(err) && f.tryRecentEarlierVersions(e, found, recordName) {
			return nil
		}
		f.refresh(ctx, found)
		err = f.tryEncode(e, found.schema, recordName)
	}
	switch {
	case err == nil && found.schema != nil:
		return nil
	case limit.IsExceeded(err):
		return reject(problem.WhyPayloadPastLimit + err.Error())
	case found.failure != nil:
		return wait(e, found.failure)
	}
	if f.mayBeOfEarlierVersion(err) {
		switch isFramed, failure := f.tryEarlierVersions(ctx, e, found, recordName); {
		case isFramed:
			return nil
		case failure != nil:
			return wait(e, failure)
		}
	}
	return reject(fmt.Sprintf(problem.WhyPayloadMisfit, found.schema.ID, found.key.Subject, err))
}

// leaveUnframed lets a payload that is a whole CloudEvent pass unchanged, because CloudEvents SDKs
// cannot read the registry's wire format. Its subject need not exist. If the subject is unreadable
// or unusable, the event waits, because the subject may demand encryption.
func (f *framer) leaveUnframed(ctx context.Context, e *event.Event, recordName string) *event.Outcome {
	found, noSubject := f.lookUpSubject(ctx, e, recordName)
	if noSubject != nil || found.schema != nil {
		return nil
	}
	if found.failure.Code == problem.SubjectMissing && !found.failure.IsOutage {
		return nil
	}
	return wait(e, found.failure)
}

// tryEncode replaces the payload with its framed encoding, and updates the content type. It does
// nothing without a schema.
func (f *framer) tryEncode(e *event.Event, schema *registry.Schema, recordName string) error {
	if schema == nil {
		return nil
	}
	value, err := schema.Append(f.unused(), e.Payload, recordName)
	if err != nil {
		return err
	}
	e.Payload, e.ContentType = f.keep(value), schema.ContentType
	if e.HeaderValue(contentTypeHeader) != nil {
		setHeader(e, contentTypeHeader, e.ContentType)
	}
	return nil
}

func (f *framer) lookUp(ctx context.Context, at lookupKey, key registry.Key) *lookup {
	if f.lookups[at] == nil {
		found := &lookup{key: key}
		found.schema, found.failure = f.read(ctx, key, time.Time{})
		f.lookups[at] = found
	}
	return f.lookups[at]
}

// refresh updates a lookup from the registry, at most once per batch. It keeps the cached schema
// during an outage, for the other events of the batch.
func (f *framer) refresh(ctx context.Context, found *lookup) {
	if found.isFresh {
		return
	}
	schema, failure := f.read(ctx, found.key, f.began)
	found.isFresh, found.failure = true, failure
	if failure == nil || !failure.IsOutage {
		found.schema = schema
	}
}

// read returns a schema from the cache, or else from the registry while the batch has time left.
// Checking the cache first saves the cost of creating a context.
func (f *framer) read(ctx context.Context, key registry.Key, notBefore time.Time) (*registry.Schema, *registry.Failure) {
	schema, failure := f.registry.Cached(key, notBefore)
	if schema != nil || failure != nil {
		return schema, failure
	}
	f.firstRead = cmp.Or(f.firstRead, time.Now())
	if time.Since(f.firstRead) > readTime {
		return nil, registry.NoTime
	}
	ctx, cancel := f.deadline.Context(ctx)
	defer cancel()
	return f.registry.Read(ctx, key, notBefore)
}

// wait returns the outcome that retries an event whose schema is unavailable. The retry counts as
// an attempt unless the cause is an outage.
func wait(e *event.Event, failure *registry.Failure) *event.Outcome {
	outcome := &event.Outcome{Kind: event.RetriableError, Reason: failure.Err.Error()}
	if failure.IsOutage {
		outcome.Reason = "the event's schema cannot be read now: " + outcome.Reason
		outcome.RetryAfter = retryAfter(e)
	}
	return outcome
}

func retryAfter(e *event.Event) time.Duration { return min(max(e.Age/4, minRetryAfter), maxRetryAfter) }
