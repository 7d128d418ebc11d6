package avro

import (
	"math"
	"strings"
	"time"

	"github.com/relayfleet/relayfleet/relay/limit"
)

// timeType is a logical type that counts units since 1970, or since midnight.
type timeType struct {
	kind    string
	unit    time.Duration
	layouts []string
	example string
}

// The layouts are RFC 3339 and its variants in PostgreSQL, Java and .NET. Seconds may have a
// fraction in all.
var (
	instants = []string{
		time.RFC3339, "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05Z07", "2006-01-02T15:04Z07:00",
		"2006-01-02 15:04:05Z07:00", "2006-01-02 15:04:05Z07",
	}
	localTimes = []string{"2006-01-02T15:04:05", "2006-01-02T15:04", time.DateTime}
	timesOfDay = []string{time.TimeOnly, "15:04"}
)

const instantExample, localExample = "2026-01-02T15:04:05Z, with its offset", "2026-01-02T15:04:05, without an offset"

var timeTypes = map[string]timeType{
	"date":                   {"int", 24 * time.Hour, []string{time.DateOnly}, "2026-01-02"},
	"time-millis":            {"int", time.Millisecond, timesOfDay, "15:04:05"},
	"time-micros":            {"long", time.Microsecond, timesOfDay, "15:04:05"},
	"timestamp-millis":       {"long", time.Millisecond, instants, instantExample},
	"timestamp-micros":       {"long", time.Microsecond, instants, instantExample},
	"timestamp-nanos":        {"long", time.Nanosecond, instants, instantExample},
	"local-timestamp-millis": {"long", time.Millisecond, localTimes, localExample},
	"local-timestamp-micros": {"long", time.Microsecond, localTimes, localExample},
	"local-timestamp-nanos":  {"long", time.Nanosecond, localTimes, localExample},
}

func (n *node) isTime() bool { return n.logicalType != "" && timeTypes[n.logicalType].kind == n.kind }

func (n *node) isTimeOfDay() bool { return strings.HasPrefix(n.logicalType, "time-") && n.isTime() }

func (n *node) isTimestampIn1970(units int64) bool {
	const year = 365 * 24 * time.Hour
	isTimestamp := strings.Contains(n.logicalType, "timestamp-") && n.isTime()
	return isTimestamp && units >= 0 && units < int64(year/timeTypes[n.logicalType].unit)
}

// appendTime parses a date or time and appends it as a count of the type's unit, rounded down.
// isCut reports that precision was lost.
func appendTime(out []byte, n *node, text string) (_ []byte, isCut bool, _ *misfit) {
	as := timeTypes[n.logicalType]
	t, isTime := as.parse(text)
	if !isTime {
		return nil, false, refuse("is not a " + n.logicalType + " such as " + as.example)
	}
	isCut = fractionDigits(text) > 9 || time.Duration(t.Nanosecond())%as.unit != 0
	seconds := t.Unix()
	if n.isTimeOfDay() {
		seconds = int64(t.Hour()*3600 + t.Minute()*60 + t.Second())
	}
	if as.unit > time.Second {
		return appendLong(out, seconds/int64(as.unit/time.Second)), isCut, nil
	}
	perSecond := int64(time.Second / as.unit)
	if seconds >= math.MaxInt64/perSecond || seconds <= math.MinInt64/perSecond {
		return nil, false, refuse("is out of the range of " + n.logicalType)
	}
	return appendLong(out, seconds*perSecond+int64(t.Nanosecond())/int64(as.unit)), isCut, nil
}

func (as timeType) parse(text string) (time.Time, bool) {
	if len(text) > limit.Digits { // Each error of the parser copies the text.
		return time.Time{}, false
	}
	for _, layout := range as.layouts {
		if t, err := time.Parse(layout, text); err == nil {
			return t, true
		}
	}
	return time.Time{}, false
}

// fractionDigits counts the significant digits after the seconds. Go's parser silently drops those
// beyond nine.
func fractionDigits(text string) int {
	at := strings.IndexAny(text, ".,")
	if at < 0 {
		return 0
	}
	rest := text[at+1:]
	fraction := rest[:len(rest)-len(strings.TrimLeft(rest, "0123456789"))]
	return len(strings.TrimRight(fraction, "0"))
}
