package compare

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"hash/maphash"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// row is one of the table's newest rows.
type row struct {
	sqlstore.RecentRow

	// isLacking is set for a published row with a payload, until a record may be its own.
	isLacking bool
	// isTraceable is false for a row with an empty payload, whose record cannot be recognized.
	isTraceable bool
}

// index finds rows by what a record holds of them. Rows with equal payloads are newest first.
type index struct {
	byFingerprint map[uint64][]*row
	payloads      substrings
	ids           ids
}

func newIndex() index {
	return index{map[uint64][]*row{}, substrings{}, ids{map[string][]*row{}, map[[suffixBytes]byte][]int{}}}
}

// uuidDigits is the length of the shortest id that identifies a row. 42 may be any order's number.
const uuidDigits = 32

// add indexes a row by its ids, and by its payload both as stored and as relays would encode it.
func (x index) add(r *row, encoded []byte) {
	if stored := fingerprint(r.Payload, nil); stored != empty {
		r.isLacking, r.isTraceable = r.IsPublished, true
		if x.byFingerprint[stored] == nil {
			x.payloads.add(r.Payload, r)
		}
		x.byFingerprint[stored] = append(x.byFingerprint[stored], r)
		sent := stored
		if !bytes.Equal(encoded, r.Payload) {
			sent = fingerprint(encoded, nil)
		}
		if sent != stored && sent != empty {
			x.byFingerprint[sent] = append(x.byFingerprint[sent], r)
		}
	}
	for _, id := range slices.Compact([]string{r.ID, r.Row}) {
		if digits := strings.ReplaceAll(id, "-", ""); len(digits) >= uuidDigits {
			for _, text := range slices.Compact([]string{digits, id, strings.ToUpper(id)}) {
				x.ids.add([]byte(text), r)
			}
			if binary, err := hex.DecodeString(digits); err == nil {
				x.ids.add(binary, r)
			}
		}
	}
}

// find returns the rows that the record may come from. The payload decides before the id, because
// an event may also hold the id of the event that caused it.
func (x index) find(r event.Record) []*row {
	byPayload := x.findPayload(r.Value)
	if len(byPayload) == 1 {
		return byPayload
	}
	parts := [][]byte{r.Key, r.Value}
	for _, h := range r.Headers {
		parts = append(parts, h.Value)
	}
	byID := slices.DeleteFunc(x.ids.find(parts...), func(r *row) bool { return byPayload != nil && !slices.Contains(byPayload, r) })
	if len(byID) > 0 {
		return byID
	}
	return byPayload
}

// findPayload returns the rows whose payload is the value, or else the largest one that it wraps.
func (x index) findPayload(value []byte) (largest []*row) {
	consider := func(part uint64) {
		if rows := x.byFingerprint[part]; rows != nil && (largest == nil || len(rows[0].Payload) > len(largest[0].Payload)) {
			largest = rows
		}
	}
	if whole := x.byFingerprint[fingerprint(value, consider)]; whole != nil {
		return whole
	}
	if !json.Valid(value) {
		for _, r := range x.payloads.find(value) {
			consider(fingerprint(r.Payload, nil))
		}
	}
	return largest
}

// empty is the fingerprint of no bytes, null, "", [] and {}, none of which identifies a row.
const empty = 0

var seed = maphash.MakeSeed()

// fingerprint hashes data so that a JSON document gives the same result however it is written, even
// as a JSON string or without its empty members. Unless visit is nil, it gets the fingerprint of
// each nested value, and of what Base64 text stands for.
func fingerprint(data []byte, visit func(uint64)) uint64 {
	if len(data) == 0 {
		return empty
	}
	if document, isJSON := parseDocument(data); isJSON {
		return fingerprintJSON(document, visit)
	}
	if visit != nil && !bytes.ContainsRune(data, ' ') {
		for _, encoding := range []*base64.Encoding{base64.RawStdEncoding, base64.RawURLEncoding} {
			if decoded, err := encoding.AppendDecode(nil, bytes.TrimRight(data, "=")); err == nil {
				visit(fingerprint(decoded, nil))
			}
		}
	}
	return maphash.Bytes(seed, data)
}

func fingerprintJSON(value any, visit func(uint64)) (sum uint64) {
	add := func(place, nested any) {
		if hash := fingerprintJSON(nested, visit); hash != empty {
			sum += maphash.Comparable(seed, [2]any{place, hash})
		}
	}
	switch value := value.(type) {
	case map[string]any:
		for name, member := range value {
			add(name, member)
		}
	case []any:
		for i, item := range value {
			add(i, item)
		}
	case string:
		sum = fingerprint([]byte(value), visit)
	case json.Number:
		sum = maphash.Comparable(seed, valueOf(value))
	case bool:
		sum = maphash.Comparable(seed, value)
	}
	if visit != nil {
		visit(sum)
	}
	return sum
}

// substrings searches for many byte strings at once. It groups them by their last bytes.
type substrings map[[suffixBytes]byte][]substring

const suffixBytes = 4

type substring struct {
	text []byte
	row  *row
}

func (s substrings) add(text []byte, r *row) {
	if len(text) >= suffixBytes {
		suffix := [suffixBytes]byte(text[len(text)-suffixBytes:])
		s[suffix] = append(s[suffix], substring{text, r})
	}
}

func (s substrings) find(value []byte) (rows []*row) {
	for end := suffixBytes; end <= len(value); end++ {
		for _, candidate := range s[[suffixBytes]byte(value[end-suffixBytes:])] {
			if bytes.HasSuffix(value[:end], candidate.text) && !slices.Contains(rows, candidate.row) {
				rows = append(rows, candidate.row)
			}
		}
	}
	return rows
}

// ids is like substrings, but looks each id up whole, because all UUIDs of version 1 end alike.
type ids struct {
	rows            map[string][]*row
	lengthsBySuffix map[[suffixBytes]byte][]int
}

func (x ids) add(id []byte, r *row) {
	x.rows[string(id)] = append(x.rows[string(id)], r)
	if suffix := [suffixBytes]byte(id[len(id)-suffixBytes:]); !slices.Contains(x.lengthsBySuffix[suffix], len(id)) {
		x.lengthsBySuffix[suffix] = append(x.lengthsBySuffix[suffix], len(id))
	}
}

func (x ids) find(parts ...[]byte) (rows []*row) {
	for _, part := range parts {
		for end := suffixBytes; end <= len(part); end++ {
			for _, length := range x.lengthsBySuffix[[suffixBytes]byte(part[end-suffixBytes:])] {
				for _, r := range x.rows[string(part[max(0, end-length):end])] {
					if !slices.Contains(rows, r) {
						rows = append(rows, r)
					}
				}
			}
		}
	}
	return rows
}
