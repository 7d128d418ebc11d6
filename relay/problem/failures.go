package problem

import (
	"slices"
	"strings"
)

// The causes of FAILED events. A report names them in place of the rows' errors, which may quote
// the user's data.
const (
	// FailedTooLarge is for the topic's size limit, which applies after compression.
	FailedTooLarge = "TooLarge"
	// FailedOverOtherLimit is for the other limits on size, in the broker and in the relay.
	FailedOverOtherLimit = "OverOtherLimit"
	FailedIllegalTopic   = "IllegalTopic"
	FailedNoTopic        = "NoTopic"
	FailedTopicMissing   = "TopicMissing"
	FailedTopicForbidden = "TopicForbidden"
	FailedByBroker       = "ByBroker"
	FailedBySchema       = "BySchema"
	FailedFraming        = "Framing"
	FailedNoSchema       = "NoSchema"
	FailedInvalidRow     = "InvalidRow"
	FailedByDatabase     = "ByDatabase"
	FailedPoison         = "Poison"
	FailedMarked         = "Marked"
	// FailedUnrecorded is for every FAILED row of a table without a lastError column.
	FailedUnrecorded = "Unrecorded"
	// FailedOther is for a row without an error, or with one that no relay has written.
	FailedOther = "Other"
)

// FailureCauses returns all causes, in the order in which a status names them.
func FailureCauses() []string {
	return []string{
		FailedTooLarge, FailedOverOtherLimit, FailedIllegalTopic, FailedNoTopic, FailedTopicMissing, FailedTopicForbidden, FailedByBroker,
		FailedBySchema, FailedFraming, FailedNoSchema, FailedInvalidRow, FailedByDatabase, FailedPoison, FailedMarked, FailedUnrecorded,
		FailedOther,
	}
}

// Every error that a relay stores in a FAILED row begins with one of these texts, some of which are
// format strings. Rows outlive the version that has failed them, so a text must not be reworded.
const (
	WhyLargerThanTopic = "the record is larger than the topic allows"

	WhyLargerThanSegment = "the record is larger than a segment of the topic"
	WhyNoRoomInRequest   = "the record does not fit into a request"
	WhyOverRequestLimit  = "the record exceeds the broker's request limit of %d bytes before compression"
	WhyClosesConnection  = "the record is larger than the broker's request limit: it closes the connection above about %d bytes"
	WhyEventTooLarge     = "the event is too large: its size of %d bytes or more exceeds the limit of %d"
	WhyTooSlowToRead     = "the row is too large to read: "
	WhyPayloadPastLimit  = "the payload is past a limit: "
	WhyHeadersPastLimit  = "headers is past a limit: "

	WhyIllegalTopic      = "the event's own topic has an invalid name"
	WhyTopicNotInSubject = "the event's topic is not valid in a subject: "
	WhyTopicColumnNull   = "a column that names the event's topic is NULL"

	WhyNoTopic = "the event names no topic, and the fleet has none"

	WhyTopicMissing = "the event's own topic does not exist"

	WhyTopicForbidden = "the broker does not let the relay write to the event's own topic "

	WhyInvalidRecord = "the broker finds the record invalid"
	WhyMessageFormat = "the topic's message format does not allow the record"
	WhyBrokerPolicy  = "the record violates a policy of the broker"
	WhyTopicRefuses  = "the event's own topic cannot be written to now: "

	WhyPayloadMisfit = "the payload does not fit schema %d of subject %q: %v"
	WhyScalarMisfit  = "the %s does not fit schema %d of subject %q: %v"

	WhyUnknownFrame   = "the payload begins with a zero byte, but not with the id of a schema "
	WhyAmbiguousFrame = "the payload is valid both as framed and as unframed Avro; "

	WhySchemaMissing  = "the schema registry does not have %s, or hides it from this login"
	WhySchemaUnusable = "the schema of %s cannot be used: "
	WhySchemaHidden   = "%s: its id is unknown, or this login may not read its subject"

	WhyNoIdentity       = "the event has no identity: "
	WhyHeadersNoObject  = "headers is not a JSON object"
	WhyHeadersNoUnicode = "headers has a name or value with half of a surrogate pair, or other invalid Unicode"
	WhyNoEventType      = "the event has no CloudEvents type: "
	WhyNoRecordName     = "the event has no record name: "
	WhyNameNotInSubject = "the event's topic or record name is not valid in a subject: "

	WhyUnreadable  = "the row cannot be read: "
	WhyUnclaimable = "the row cannot be claimed"

	WhyCrashedRelays  = "abandoned: relays repeatedly crashed"
	WhyUnacknowledged = "a healthy broker did not acknowledge this event, which was sent alone"

	WhyMarked = "marked as FAILED on request, because of its topic"
)

var textsOfCause = map[string][]string{
	FailedTooLarge: {WhyLargerThanTopic},
	FailedOverOtherLimit: {
		WhyLargerThanSegment, WhyNoRoomInRequest, WhyOverRequestLimit, WhyClosesConnection,
		WhyEventTooLarge, WhyTooSlowToRead, WhyPayloadPastLimit, WhyHeadersPastLimit,
	},
	FailedIllegalTopic:   {WhyIllegalTopic, WhyTopicNotInSubject, WhyTopicColumnNull},
	FailedNoTopic:        {WhyNoTopic},
	FailedTopicMissing:   {WhyTopicMissing},
	FailedTopicForbidden: {WhyTopicForbidden},
	FailedByBroker:       {WhyInvalidRecord, WhyMessageFormat, WhyBrokerPolicy, WhyTopicRefuses},
	FailedBySchema:       {WhyPayloadMisfit, WhyScalarMisfit},
	FailedFraming:        {WhyUnknownFrame, WhyAmbiguousFrame},
	FailedNoSchema:       {WhySchemaMissing, WhySchemaUnusable, WhySchemaHidden},
	FailedInvalidRow: {
		WhyNoIdentity, WhyHeadersNoObject, WhyHeadersNoUnicode, WhyNoEventType,
		WhyNoRecordName, WhyNameNotInSubject,
	},
	FailedByDatabase: {WhyUnreadable, WhyUnclaimable},
	FailedPoison:     {WhyCrashedRelays, WhyUnacknowledged},
	FailedMarked:     {WhyMarked},
}

// minCutLength is the length from which an error that a narrow column has cut off is recognised.
// A shorter one could be anybody's.
const minCutLength = 30

// CauseOfFailure returns the cause of a FAILED row, given its last error.
func CauseOfFailure(lastError string) string {
	for _, cause := range FailureCauses() {
		if slices.ContainsFunc(textsOfCause[cause], func(text string) bool { return beginsWith(lastError, text) }) {
			return cause
		}
	}
	return FailedOther
}

// beginsWith reports whether lastError begins with the format string, or is the beginning of it.
// Each verb has one letter, and stands for any text.
func beginsWith(lastError, format string) bool {
	parts := strings.Split(format, "%")
	known := min(len(lastError), len(parts[0]))
	if known >= minCutLength {
		return lastError[:known] == parts[0][:known]
	}
	rest, matches := strings.CutPrefix(lastError, parts[0])
	for i := 1; i < len(parts) && matches; i++ {
		_, rest, matches = strings.Cut(rest, parts[i][1:])
	}
	return matches
}
