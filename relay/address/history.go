// Package address remembers which addresses of a database or a Kafka cluster answer. An address
// that does not answer (a silent one) then costs the process one timeout, instead of one for each
// connection.
package address

import (
	"cmp"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"
)

// maxRecords bounds the memory if names keep resolving to new addresses.
const maxRecords = 1000

// History records which addresses of a list of hosts have worked or timed out. It only decides the
// order in which they are dialed, and for how long: an address that has timed out is still tried
// when the others fail. It is safe for concurrent use.
type History struct {
	log *slog.Logger
	*records
}

type records struct {
	began     time.Time
	mu        sync.Mutex
	byAddress map[string]record
}

type record struct {
	workedAt time.Time
	isSilent bool
	// slowAt is zero unless the latest lookup or handshake was slow.
	slowAt time.Time
}

// recordsByHosts lets all pools and producers of the process share what they learn. A changed list
// of hosts gets a new history, because the user may have reordered the list to move the relays to
// another host.
var recordsByHosts sync.Map

// HistoryOf returns the history of the configured hosts. A nil log stands for the default logger,
// which commands use.
func HistoryOf(hosts []string, log *slog.Logger) History {
	shared, _ := recordsByHosts.LoadOrStore(strings.Join(hosts, ","), &records{began: time.Now(), byAddress: map[string]record{}})
	return History{cmp.Or(log, slog.Default()), shared.(*records)}
}

// Age is the time since the process first tried these hosts.
func (h History) Age() time.Duration { return time.Since(h.began) }

// Sort orders addresses for dialing: the one that has worked most recently comes first, and silent
// ones come last.
func (h History) Sort(addresses []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	slices.SortStableFunc(addresses, func(first, second string) int {
		switch a, b := h.byAddress[first], h.byAddress[second]; {
		case a.isSilent == b.isSilent:
			return b.workedAt.Compare(a.workedAt)
		case a.isSilent:
			return 1
		default:
			return -1
		}
	})
}

// Works reports whether the address has worked, and has not timed out since.
func (h History) Works(address string) bool {
	r := h.get(address)
	return !r.workedAt.IsZero() && !r.isSilent
}

// IsSilent reports whether the address has timed out, and has not worked since.
func (h History) IsSilent(address string) bool { return h.get(address).isSilent }

// Worked makes the address the first one to try.
func (h History) Worked(address string) {
	if h.update(address, func(r *record) { r.workedAt, r.isSilent = time.Now(), false }).isSilent {
		h.log.Info("address answers again", "address", address)
	}
}

// TimedOut records a timeout, so that the address is tried last. It logs only the first timeout in
// a row. host is the name that resolved to the address.
func (h History) TimedOut(address, host string) {
	if !h.update(address, func(r *record) { r.isSilent = true }).isSilent {
		h.log.Warn("address does not answer, others are tried first", "address", address, "host", host)
	}
}

// SetSlow records whether the lookup of a host, or the handshake with an address, is slow now.
func (h History) SetSlow(address string, isSlow bool) {
	h.update(address, func(r *record) {
		r.slowAt = time.Time{}
		if isSlow {
			r.slowAt = time.Now()
		}
	})
}

// IsSlow returns what SetSlow has recorded, however long ago that was.
func (h History) IsSlow(address string) bool { return !h.get(address).slowAt.IsZero() }

// HasSlowSince reports whether any host or address is slow, and was last recorded as such after the
// given time.
func (h History) HasSlowSince(since time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, r := range h.byAddress {
		if r.slowAt.After(since) {
			return true
		}
	}
	return false
}

func (r *records) get(address string) record {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.byAddress[address]
}

func (r *records) update(address string, change func(*record)) (previous record) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.byAddress) >= maxRecords {
		clear(r.byAddress)
	}
	previous = r.byAddress[address]
	next := previous
	change(&next)
	r.byAddress[address] = next
	return previous
}
