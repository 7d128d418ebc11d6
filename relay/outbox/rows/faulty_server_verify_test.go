//go:build verify

//verify:check publishing/packages

package rows_test

import (
	"bytes"
	"encoding/binary"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/effort"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// openWithFaultyServer connects a store through a proxy that can rewrite the server's messages.
func openWithFaultyServer(t *testing.T) (table, *testnet.PostgresProxy, *rows.Store) {
	t.Helper()
	d := open(t, "Relayfleet", outbox.Table{Schema: "public", Name: "outbox"})
	proxy := testnet.NewPostgresProxy(t, database.Server(t).Address())
	d.WriteURI(t, proxy.URI(d.URI(d.Role)))
	db := database.Open(t, postgres.Config{
		Database:         settings.Database{URIFile: d.URIFile, TLS: settings.TLS{Mode: settings.TLSDisable}},
		StatementTimeout: 500 * time.Millisecond,
		MaxAnswerBytes:   4 << 20,
	})
	store, err := rows.New(db, rows.Config{Table: d.Table, Mapping: d.Mapping, Lease: outboxtest.Lease})
	require.NoError(t, err)
	return d, proxy, store
}

// endless sends messages of one kind until the client disconnects.
func endless(kind byte, body func(n int) []byte) testnet.PostgresHandler {
	return func(client io.Writer, _ testnet.PostgresMessage) error {
		var many bytes.Buffer
		for n := 0; ; {
			for many.Reset(); many.Len() < 1<<16; n++ {
				_ = testnet.PostgresMessage{Kind: kind, Body: body(n)}.Send(&many)
			}
			if _, err := client.Write(many.Bytes()); err != nil {
				return err
			}
		}
	}
}

// on applies the fault only to messages of one kind.
func on(kind byte, fault testnet.PostgresHandler) testnet.PostgresHandler {
	return func(client io.Writer, m testnet.PostgresMessage) error {
		if m.Kind != kind {
			return m.Send(client)
		}
		return fault(client, m)
	}
}

// A server that floods the relay or announces a 1 GiB message costs bounded memory and time. The
// store recovers afterwards.
func TestFaultyServerCostsBoundedMemory(t *testing.T) {
	text := bytes.Repeat([]byte("x"), 1000)
	huge := func(kind byte) testnet.PostgresHandler {
		return func(client io.Writer, _ testnet.PostgresMessage) error {
			_, _ = client.Write(binary.BigEndian.AppendUint32([]byte{kind}, 1<<30))
			for {
				if _, err := client.Write(text); err != nil {
					return err
				}
			}
		}
	}
	for name, fault := range map[string]testnet.PostgresHandler{
		"notices":       endless('N', func(int) []byte { return append(append([]byte{'M'}, text...), 0, 0) }),
		"notifications": endless('A', func(int) []byte { return append(append([]byte{0, 0, 0, 1, 'c', 0}, text...), 0) }),
		"parameters":    endless('S', func(n int) []byte { return append(fmt.Appendf(nil, "%d\x00", n), append(text, 0)...) }),
		"a huge row":    on('D', huge('D')),
		"a huge error":  huge('E'),
		"huge key data": huge('K'),
		"endless rows": on('D', func(client io.Writer, m testnet.PostgresMessage) error {
			return endless('D', func(int) []byte { return m.Body })(client, m)
		}),
		"unknown message type": endless('?', func(int) []byte { return text }),
		"slow bytes": func(client io.Writer, m testnet.PostgresMessage) error {
			var whole bytes.Buffer
			_ = m.Send(&whole)
			for _, b := range whole.Bytes() {
				if _, err := client.Write([]byte{b}); err != nil {
					return err
				}
				time.Sleep(time.Second)
			}
			return nil
		},
	} {
		t.Run(name, func(t *testing.T) {
			d, proxy, store := openWithFaultyServer(t)
			t.Parallel()
			d.Insert(t, 3)
			awaitClaim(t, store, event.ClaimRequest{Rows: 1})

			proxy.OnResponse(fault)
			begin := time.Now()
			_, err := store.Claim(t.Context(), event.ClaimRequest{Rows: 1})
			require.Error(t, err)
			t.Log(time.Since(begin).Round(time.Millisecond), err)
			require.Less(t, len(err.Error()), 2000)
			var m runtime.MemStats
			runtime.ReadMemStats(&m)
			require.Less(t, m.HeapInuse, uint64(300<<20), "all of these tests together")

			proxy.OnResponse(nil)
			proxy.CloseConnections()
			awaitClaim(t, store, event.ClaimRequest{Rows: 10})
		})
	}
}

// awaitClaim retries, because the first claim may time out on a busy machine.
func awaitClaim(t *testing.T, store *rows.Store, ask event.ClaimRequest) {
	t.Helper()
	require.Eventually(t, func() bool {
		b, err := store.Claim(t.Context(), ask)
		return err == nil && len(b.Events) > 0
	}, time.Minute, 10*time.Millisecond)
}

func TestStoreSurvivesCorruptServerMessages(t *testing.T) {
	seed := effort.Seed()
	t.Log("seed", seed)
	for n := range 4 {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			d, proxy, store := openWithFaultyServer(t)
			t.Parallel()
			random := rand.New(rand.NewPCG(seed, uint64(n)))
			d.Insert(t, 500)
			proxy.OnResponse(garble(random))
			failed := 0
			for range *garbled {
				batch, err := store.Claim(t.Context(), event.ClaimRequest{Rows: 3})
				if err != nil {
					failed++
				} else if len(batch.Events) > 0 {
					_, _ = store.Settle(t.Context(), batch, sent(batch))
				}
				_, _ = store.Backlog(t.Context())
			}
			require.Positive(t, failed)
			proxy.OnResponse(nil)
			proxy.CloseConnections()
			// A corrupt process id looks like a pooler that shares its backends, and I11 demands that the
			// store then refuses this URI for good.
			if _, err := store.Backlog(t.Context()); err != nil && postgres.Classify(err).Code == problem.PoolingMismatch {
				t.Log("changing the URI after:", err)
				d.WriteURI(t, proxy.URI(d.URI(d.Role))+"?connect_timeout=10")
			}
			require.EventuallyWithT(t, func(c *assert.CollectT) {
				_, err := store.Backlog(t.Context())
				assert.NoError(c, err)
			}, time.Minute, 10*time.Millisecond)
		})
	}
}

func TestStoreSurvivesReadyMessageInsideResult(t *testing.T) {
	d, proxy, store := openWithFaultyServer(t)
	d.Insert(t, 1)
	proxy.OnResponse(on('D', func(client io.Writer, _ testnet.PostgresMessage) error {
		ready := testnet.PostgresMessage{Kind: 'Z', Body: []byte("I")}
		_ = ready.Send(client)
		return ready.Send(client)
	}))
	_, err := store.Claim(t.Context(), event.ClaimRequest{Rows: 1})
	require.Error(t, err)
	proxy.OnResponse(nil)
	awaitClaim(t, store, event.ClaimRequest{Rows: 1})
}

// sent returns settlements that mark a whole batch as published.
func sent(b event.Batch) []event.Settlement {
	return slices.Repeat([]event.Settlement{{Action: event.Sent}}, len(b.Events))
}

var garbled = flag.Int("garbled", 30, "number of claims against each server that corrupts messages")

// garble changes one message in twenty.
func garble(random *rand.Rand) testnet.PostgresHandler {
	return func(client io.Writer, m testnet.PostgresMessage) error {
		if random.IntN(20) > 0 {
			return m.Send(client)
		}
		// The relay may wait for missing bytes. Closing saves the test that timeout.
		time.AfterFunc(100*time.Millisecond, func() { _ = client.(io.Closer).Close() })
		switch random.IntN(6) {
		case 0: // Drop.
			return nil
		case 1: // Duplicate.
			_ = m.Send(client)
		case 2: // Truncate.
			m.Body = m.Body[:random.IntN(len(m.Body)+1)]
		case 3:
			m.Kind = "123ACDEGHIKNRSTVWZcdnstv"[random.IntN(24)]
		default:
			for range min(len(m.Body), 1+random.IntN(4)) {
				m.Body[random.IntN(len(m.Body))] = byte(random.Uint32())
			}
		}
		return m.Send(client)
	}
}
