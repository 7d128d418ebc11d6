package rows

import (
	"slices"
	"strings"
	"time"

	"github.com/relayfleet/relayfleet/relay/report"
)

// outages are the periods, on the database's clock, in which this relay could not reach it. A lease that expired
// then costs its events no attempt. A relay that did not see an outage charges the attempt.
type outages struct {
	// lastClaimAt is the database's time of the last claim; zero: none yet.
	lastClaimAt time.Time
	// ongoing is set if the database has been unreachable since then.
	ongoing bool
	past    []period
}

// period is later than from, and not later than to.
type period struct{ from, to time.Time }

// maxPeriods bounds what is remembered: what expired in an outage is claimed
// soon after it.
const maxPeriods = 16

// isOutage excludes errors of a statement, because a row may be their cause.
func isOutage(code report.Code) bool {
	switch code {
	case report.Unreachable, report.StandbyMissing, report.ReadOnly, report.TLSFailed, report.AuthenticationFailed, report.DatabaseMissing:
		return true
	}
	return false
}

const claiming = "claim"

// recordClaim notes that the database has answered a claim at that time of its own.
func (o *outages) recordClaim(now time.Time) {
	if o.ongoing && !o.lastClaimAt.IsZero() && now.After(o.lastClaimAt) {
		o.past = append(o.past, period{o.lastClaimAt, now})
		o.past = slices.Delete(o.past, 0, max(0, len(o.past)-maxPeriods))
	}
	o.lastClaimAt, o.ongoing = now, false
}

// text formats the outages as a tstzmultirange.
func (o *outages) text() string {
	known := slices.Clone(o.past)
	if o.ongoing && !o.lastClaimAt.IsZero() {
		known = append(known, period{from: o.lastClaimAt})
	}
	var texts []string
	for _, p := range known {
		to := ""
		if !p.to.IsZero() {
			to = p.to.UTC().Format(time.RFC3339Nano)
		}
		texts = append(texts, "("+p.from.UTC().Format(time.RFC3339Nano)+","+to+"]")
	}
	return "{" + strings.Join(texts, ",") + "}"
}
