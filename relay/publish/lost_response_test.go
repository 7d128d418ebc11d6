package publish_test

import (
	"bytes"
	"crypto/tls"
	"encoding/binary"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/service"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// damage replaces the response to a produce request that the broker has appended.
type damage func(c *damagedConn, response []byte)

var damages = map[string]damage{
	// A TLS server that reads a bad record sends a fatal alert.
	"a TLS alert": func(c *damagedConn, _ []byte) {
		c.raw.injected = append([]byte{23, 3, 3, 0, 32}, make([]byte, 32)...)
		_, _ = c.Read(make([]byte, 1))
	},
	"a wrong bit in the header of the TLS record": func(c *damagedConn, response []byte) {
		c.raw.flipAt = 2
		_, _ = c.Write(response)
	},
	"a wrong bit in the content of the TLS record": func(c *damagedConn, response []byte) {
		c.raw.flipAt = 20
		_, _ = c.Write(response)
	},
	"a length that looks like a TLS alert": func(c *damagedConn, _ []byte) { _, _ = c.Write([]byte{21, 3, 3, 0, 2, 2, 40}) },
	"half a response":                      func(c *damagedConn, response []byte) { _, _ = c.Write(response[:len(response)/2]) },
}

// rawConn is the connection below TLS.
type rawConn struct {
	net.Conn
	injected []byte
	// flipAt is the byte of the next write that changes, or 0.
	flipAt int
}

func (c *rawConn) Read(p []byte) (int, error) {
	if n := copy(p, c.injected); n > 0 {
		c.injected = c.injected[n:]
		return n, nil
	}
	return c.Conn.Read(p)
}

func (c *rawConn) Write(p []byte) (int, error) {
	if c.flipAt > 0 {
		p = bytes.Clone(p)
		p[c.flipAt] ^= 4
		c.flipAt = 0
	}
	return c.Conn.Write(p)
}

// damagedConn is the broker's end of a TLS connection.
type damagedConn struct {
	net.Conn
	raw *rawConn
}

// tlsFront ends TLS before a broker, and damages the next responses to produce requests.
type tlsFront struct {
	damage    damage
	toDamage  atomic.Int64
	plaintext []string
	address   string
	trust     func(*publish.Config)
}

func newTLSFront(t *testing.T, d damage) *tlsFront {
	t.Helper()
	ca := newAuthority(t)
	secure, caFile := testnet.ServerTLS(t, ca, authority.Request{Hosts: []string{service.Loopback}}), file(t, ca.PEM())
	server := testnet.NewFakeServer(t)
	f := &tlsFront{
		damage: d, address: server.Address(), plaintext: newCluster(t, kfake.SeedTopics(1, journalTopic)).ListenAddrs(),
		trust: func(c *publish.Config) { c.TLS = &settings.TLS{CAFile: caFile} },
	}
	server.Handle(func(conn net.Conn) {
		raw := &rawConn{Conn: conn}
		f.serve(&damagedConn{tls.Server(raw, secure), raw})
	})
	return f
}

func (f *tlsFront) serve(client *damagedConn) {
	broker, err := net.Dial("tcp", f.plaintext[0])
	if err != nil {
		return
	}
	defer broker.Close()
	for request := readMessage(client); request != nil; request = readMessage(client) {
		response := forward(request, broker, f.address)
		if response == nil {
			return
		}
		if kmsg.Key(binary.BigEndian.Uint16(request[4:])) == kmsg.Produce && f.toDamage.Add(-1) >= 0 {
			f.damage(client, response)
			return
		}
		if _, err := client.Write(response); err != nil {
			return
		}
	}
}

// forward returns the broker's response with the stand-in's address in place of the broker's. It
// returns nil if the broker has gone. The stand-in must then hang up too, or a late ping would wait
// for a response until after the tests have ended.
func forward(request []byte, broker net.Conn, address string) []byte {
	_, _ = broker.Write(request) // The read fails too.
	response := readMessage(broker)
	if response == nil {
		return nil
	}
	return bytes.ReplaceAll(response, advertised(broker.RemoteAddr().String()), advertised(address))
}

// readMessage returns a message with its length prefix, or nil.
func readMessage(from io.Reader) []byte {
	var length uint32
	if binary.Read(from, binary.BigEndian, &length) != nil {
		return nil
	}
	message := make([]byte, length)
	if _, err := io.ReadFull(from, message); err != nil {
		return nil
	}
	return testnet.Frame(message)
}

// advertised is an address as a metadata response has it.
func advertised(address string) []byte {
	at, _ := net.ResolveTCPAddr("tcp", address)
	return binary.BigEndian.AppendUint32([]byte(at.IP.String()), uint32(at.Port))
}

func (f *tlsFront) producer(t *testing.T, retryFor time.Duration) *publish.Producer {
	t.Helper()
	return newProducer(t, []string{f.address}, to(journalTopic), f.trust, func(c *publish.Config) { c.RetryFor, c.Ordered = retryFor, true })
}

// batchesByDelivery make a batch for each kind of delivery. Claims in rows have no journal either.
var batchesByDelivery = map[string]func([]event.Event) event.Batch{
	"AtLeastOnce": func(events []event.Event) event.Batch { return event.Batch{Events: events} },
	"ExactlyOnce": func(events []event.Event) event.Batch { return (&recordingJournal{}).of(events) },
}

func TestDamagedResponseIsRetriedWithTheSameNumbers(t *testing.T) {
	t.Parallel()
	for name, d := range damages {
		for delivery, batchOf := range batchesByDelivery {
			t.Run(name+"/"+delivery, func(t *testing.T) {
				t.Parallel()
				f, events := newTLSFront(t, d), numbered(6).Events
				p := f.producer(t, timeout)
				f.toDamage.Store(1)
				requirePublished(t, p, batchOf(events[:3]))
				requirePublished(t, p, batchOf(events[3:]))
				requireTopic(t, f.plaintext, events...)
			})
		}
	}
}

func TestDamagedResponseWithoutARetryStaysInTheEntry(t *testing.T) {
	t.Parallel()
	for name, d := range damages {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, events, j := newTLSFront(t, d), numbered(3).Events, &recordingJournal{}
			f.toDamage.Store(1000)
			outcomes, err := publishBatch(t, f.producer(t, time.Nanosecond), j.of(events))
			require.Error(t, err)
			if name == "a TLS alert" {
				requireProblem(t, problem.TLSFailed, err)
			}
			requireAll(t, event.Unknown, outcomes)
			require.Len(t, j.end.Parts, 1)

			f.toDamage.Store(0)
			repeat := &recordingJournal{repeat: &j.end.Entry}
			requirePublished(t, f.producer(t, timeout), repeat.of(events))
			require.Empty(t, repeat.doubted())
			requireTopic(t, f.plaintext, events...)
		})
	}
}
