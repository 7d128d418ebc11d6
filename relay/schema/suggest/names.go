package suggest

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

// squash removes what differs between spellings: processed_on_utc, ProcessedOnUtc and
// processedonutc become the same.
func squash(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, name)
}

// names holds the patterns that recognize one kind of name, the best match first. They apply to the
// result of squash, and are compiled lazily, because that takes 2 MB and relays never need them.
type names []func() *regexp.Regexp

// These patterns match filler around the main word of a name, such as "event" and "at" in
// event_sent_at.
const (
	subject    = `(?:outbox|outgoing|integration|domain|event|evt|message|msg|record|kafka|job|notification)`
	timePrefix = `(?:is|has|was|been|date|time|dt|ts|utc|when)`
	timeSuffix = `(?:to(?:kafka|broker|bus|queue)|at|on|utc|date|time|timestamp|stamp|ts|dt|tm|dttm|tz|ms|millis|epoch|flag|yn)`
)

func surrounded(before, after string, patterns []string) (n names) {
	for _, p := range patterns {
		n = append(n, sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile("^" + before + "(?:" + p + ")" + after + "$") }))
	}
	return n
}

func words(patterns ...string) names { return surrounded("", "", patterns) }
func nouns(patterns ...string) names { return surrounded(subject+"*", "", patterns) }

func moments(patterns ...string) names {
	return surrounded("(?:"+subject+"|"+timePrefix+")*", timeSuffix+"*", patterns)
}

// rank is the index of the first pattern that matches, or -1.
func (n names) rank(name string) int {
	name = squash(name)
	return slices.IndexFunc(n, func(p func() *regexp.Regexp) bool { return p().MatchString(name) })
}

func (n names) match(name string) bool { return n.rank(name) >= 0 }

const encoded = `(?:json|data|text|bytes|blob|raw|string|bag|map)?`

// These patterns recognize, by name, the columns that make up a Kafka record: its id, payload, key,
// headers and topic.
var (
	idNames      = nouns(`id|pk`, `uuid|guid|identifier`)
	eventIDNames = nouns(`(?:event|evt|message|msg)(?:id|uuid|guid|identifier)`, `uuid|guid|ulid|uid`,
		`idempoten(?:cy|ce|t)(?:key|id|token)`)
	payloadNames = nouns(`(?:serialized|json|raw)?payload`+encoded, `(?:serialized|json|raw)?(?:body|content|data)`+encoded,
		`seriali[sz]ed\w*`, `(?:message|msg|event|value)`+encoded, `args|arguments|json|envelope|document`)
	keyNames = nouns(`(?:partition(?:ing)?|ordering|shard(?:ing)?)?key`, `aggregate(?:root)?(?:id|identifier|key|uuid|guid)`,
		`(?:entity|stream|subject|resource|group|object)(?:id|key|uuid)`)
	headerNames = nouns(`headers?`+encoded, `meta(?:data)?`+encoded,
		`(?:trace|tracing)?context`+encoded+`|(?:properties|attributes)`+encoded)
	topicNames = nouns(`(?:destination|target)?topic(?:name)?`, `destination(?:name|address)?`)
	// routeNames match columns such as "channel", which hold the topic only in some tables.
	routeNames = nouns(`(?:channel|stream|exchange)(?:name)?|routingkey|subject`)
	bareName   = words(`name`)
	typeNames  = surrounded(subject+"*", "", []string{
		`type(?:name)?|kind`,
		subject + `(?:name|class(?:name)?)|payload(?:type|class)|class(?:name)?|event|action`,
	})
	// contextNames match correlation and trace ids, which are suggested as Kafka headers.
	contextNames     = nouns(`(?:correlation|causation|conversation)id|trace(?:parent|state)`)
	traceNames       = words(`.*(?:trac(?:e|ing)|span).*(?:context|ctx)`)
	contentTypeNames = nouns(`(?:data|payload)?(?:content|mime|media)type`)
	categoryNames    = nouns(`(?:aggregate|entity)(?:type|name)`)
	// recipientNames say for whom a row is meant, in a table that several readers share.
	recipientNames = nouns(`(?:listener|handler|subscriber|subscription|consumer|queue|transport)(?:id|name)?`)
)

// These patterns recognize, by name, the columns that track a row's progress, such as its status,
// attempts and time of publication.
var (
	statusNames = nouns(`(?:send|sending|publish|publishing|publication|delivery|dispatch|processing|process)?` +
		`(?:status|state)(?:name|code|id)?`)
	markNames = moments(facts.SentWords+`|transmitted`, facts.DoneWords+`|complete|succeeded`,
		`publication|(?:dispatch|processing)(?:date|time)`)
	// plainMarkNames are the marks that no reader would use for a row that it has only claimed.
	plainMarkNames = moments(`sent|published`)
	// waitingFlagNames are booleans that are true until the row is published.
	waitingFlagNames = moments(`pending|new|(?:un|not)(?:sent|published|processed|dispatched)|` +
		`(?:needs|to)(?:send|sending|publish|publishing)`)
	createdNames = moments(`created?|creation|inserted|insert|enqueued|queued|added|stored`,
		`occur{1,2}ed|occurrence|raised|recorded|logged|happened`, ``)
	delayNames = moments(`(?:available|scheduled?|visible|visibility|due|delayed|delay)(?:for|from|after|until|timeout)?|`+
		`vt|notbefore`,
		`(?:run|execute|process|deliver|send|publish|dispatch)(?:at|after)|enqueue|execution`)
	retryNames   = moments(`next(?:attempt|retry|try|run|execution|delivery)|retry(?:after)?`)
	failedNames  = moments(`abandoned|discarded|dead(?:letter(?:ed)?)?`, `failed`)
	leaseNames   = moments(`leased?(?:until|expires|expiry|end)`)
	attemptNames = nouns(`(?:send|delivery|publish|completion)?attempts?(?:count)?`)
	errorNames   = nouns(`(?:last)?(?:error|exception|failure)(?:message|msg|text|reason|details?)?`)
	tokenNames   = words(`claimtoken`)
	// housekeepingNames are times and flags that say nothing of publication.
	housekeepingNames = words(`.*(?:updat|modif|chang|expir|deadline|lock|lease|claim|last|ttl).*|(?:deliver|keep|valid)(?:by|until)`)
)

// sharedPrefix is a first word that all columns have, such as obx_.
func sharedPrefix(columns []*Column) string {
	columns = where(columns, func(c *Column) bool { return !c.isOwn() })
	if len(columns) < 2 {
		return ""
	}
	prefix := firstWord.FindString(columns[0].Name)
	if !all(columns, func(c *Column) bool { return strings.HasPrefix(c.Name, prefix) }) {
		return ""
	}
	return prefix
}

var firstWord = regexp.MustCompile(`^(?:[[:alnum:]]+_|[A-Za-z][a-z]+)`)
