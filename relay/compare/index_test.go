package compare

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/relayfleet/relayfleet/relay/event"
)

func TestIndexFindsRowsByContent(t *testing.T) {
	const uuid, order = "abababab-abab-abab-abab-abababababab", `{"total":19.9,"n":1e2,"item":{"sku":7}}`
	x := newIndex()
	for _, e := range [][3]string{
		{"order", `{"n": 100, "item": {"sku": 7}, "total": 19.90}`, "\x00encoded"},
		{"item", `{"sku": 7}`},
		{"binary", "\xc3\x01\xfb\xff\xfe"},
		{"text", "order 7 is paid"},
		{"twin", `{"same": true}`},
		{uuid, `{"same": true}`},
		{"12345678", `{}`},
	} {
		r := &row{}
		r.ID, r.Payload = e[0], []byte(e[1])
		x.add(r, []byte(e[2]))
	}
	find := func(r event.Record) string {
		var ids []string
		for _, found := range x.find(r) {
			ids = append(ids, found.ID)
		}
		return strings.Join(ids, " ")
	}
	for want, values := range map[string][]string{
		"order": {
			order, "\x00encoded", `{"cause":"` + uuid + `","events":[{"data":` + order + `}]}`, fmt.Sprintf(`{"data":%q}`, order),
			fmt.Sprintf(`{"data":%q}`, base64.StdEncoding.EncodeToString([]byte(order))),
		},
		"binary":       {"\x00\xc3\x01\xfb\xff\xfe\x00", `{"data":"wwH7//4="}`, `wwH7__4`},
		"text":         {`{"data":"order 7 is paid"}`},
		"twin " + uuid: {`{"same":true}`},
		uuid:           {`{"id":"` + uuid + `","data":{"same":true}}`, strings.ToUpper(uuid), strings.Repeat("ab", 16), strings.Repeat("\xab", 16)},
		"":             {"", `{}`, `{"id":12345678,"data":{}}`, `{"sku":70}`, `{"data":"order 7 is paid twice"}`},
	} {
		for _, value := range values {
			assert.Equal(t, want, find(event.Record{Value: []byte(value)}), "%q", value)
		}
	}
	assert.Equal(t, uuid, find(event.Record{Key: []byte(uuid)}))
	assert.Equal(t, uuid, find(event.Record{Headers: []event.Header{{Key: "messageId", Value: []byte(uuid)}}}))
}

// Grouped by their last bytes, these ids take about 100 s, and looked up whole less than one.
func TestUUIDsOfVersion1AreFoundQuickly(t *testing.T) {
	id := func(n int) string { return fmt.Sprintf("%08x-5a3c-11ef-9c1d-0242ac120002", 0x10000000+n*977) }
	rows, x := make([]row, maxRows), newIndex()
	for n := range rows {
		rows[n].ID = id(n)
		x.add(&rows[n], nil)
	}
	began := time.Now()
	for n := range rows {
		found := x.find(event.Record{Value: fmt.Appendf(nil, `{"eventId":"%s","orderId":"%s","userId":"%s"}`, id(n), id(30000+n), id(60000+n))})
		if len(found) != 1 || found[0] != &rows[n] || time.Since(began) > 15*time.Second {
			t.Fatalf("record %d has %d rows after %s", n, len(found), time.Since(began))
		}
	}
}
