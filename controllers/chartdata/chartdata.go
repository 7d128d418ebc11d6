// Package chartdata encodes and decodes status.chartData, from which the plugin's page draws its
// charts. The field is a string because kubectl describe would print four lines for each point of a
// list.
//
// Points are separated by spaces. Each has four numbers: the seconds since the previous point, or
// since 1970 for the first, and then the figures of Point. An unknown figure is empty:
//
//	1799427600,2,24600,2 60,9,43200,3 45,,,0
package chartdata

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

// MaxPoints is the most points that a value may have. They fit the field's 4096 characters,
// whatever their figures.
const MaxPoints = 64

// Point is the state of a fleet at one time. Its JSON is what the page reads.
type Point struct {
	Time time.Time `json:"time"`
	// AgeSeconds and PublishedPerMinute are nil while the backlog is unknown.
	AgeSeconds         *int64 `json:"ageSeconds,omitempty"`
	PublishedPerMinute *int64 `json:"publishedPerMinute,omitempty"`
	ReadyReplicas      *int64 `json:"readyReplicas,omitempty"`
}

// Encode returns the value for points that are sorted by time, oldest first.
func Encode(points []Point) string {
	encoded := make([]string, len(points))
	var previous int64
	for i, p := range points {
		encoded[i] = fmt.Sprintf("%d,%s,%s,%s",
			p.Time.Unix()-previous, figure(p.AgeSeconds), figure(p.PublishedPerMinute), figure(p.ReadyReplicas))
		previous = p.Time.Unix()
	}
	return strings.Join(encoded, " ")
}

func figure(n *int64) string {
	if n == nil {
		return ""
	}
	return strconv.FormatInt(*n, 10)
}

// Decode returns the points of a value, or none if it is malformed.
func Decode(value string) []Point {
	var points []Point
	var seconds int64
	for encoded := range strings.FieldsSeq(value) {
		n := numbers(encoded)
		if len(n) != 4 || n[0] == nil || len(points) == MaxPoints {
			return nil
		}
		// A time after the year 9999 has no JSON, and would break the page for all fleets.
		if *n[0] > math.MaxUint32-seconds {
			return nil
		}
		seconds += *n[0]
		points = append(points, Point{Time: time.Unix(seconds, 0).UTC(), AgeSeconds: n[1], PublishedPerMinute: n[2], ReadyReplicas: n[3]})
	}
	return points
}

// numbers returns the numbers of one point, or none if one of them is malformed or negative.
func numbers(point string) (all []*int64) {
	for text := range strings.SplitSeq(point, ",") {
		switch n, err := strconv.ParseInt(text, 10, 64); {
		case text == "":
			all = append(all, nil)
		case err != nil || n < 0:
			return nil
		default:
			all = append(all, &n)
		}
	}
	return all
}
