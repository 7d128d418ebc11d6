package publish_test

import (
	"encoding/binary"
	"flag"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/goleak"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/test/effort"
)

// lie sends to the client what it likes in place of an answer of the broker's, which
// begins with the number of its request. An error ends the connection.
type lie func(client net.Conn, response []byte) error

func truth(client net.Conn, response []byte) error {
	_, err := client.Write(framed(response))
	return err
}

func framed(response []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(response))), response...)
}

// liar stands between a producer and its broker.
type liar struct {
	address string
	lie     atomic.Pointer[lie]
	mu      sync.Mutex
	conns   []net.Conn
}

func (l *liar) tell(handler lie) { l.lie.Store(&handler) }

func (l *liar) cut() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, conn := range l.conns {
		conn.Close()
	}
}

// lied is a producer whose cluster can only be reached through the liar.
func lied(t *testing.T, change ...func(*publish.Config)) (*liar, *publish.Producer) {
	t.Helper()
	cluster := newCluster(t)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	l := &liar{address: listener.Addr().String()}
	l.tell(truth)
	t.Cleanup(func() { listener.Close(); l.cut() })
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go l.serve(client, cluster.ListenAddrs()[0])
		}
	}()
	advertise(cluster, &proxy{address: l.address})
	return l, newProducer(t, []string{l.address}, change...)
}

func (l *liar) serve(client net.Conn, address string) {
	defer client.Close()
	broker, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	defer broker.Close()
	l.mu.Lock()
	l.conns = append(l.conns, client, broker)
	l.mu.Unlock()
	go func() { _, _ = io.Copy(broker, client); broker.Close() }()
	length := make([]byte, 4)
	for err == nil {
		if _, err = io.ReadFull(broker, length); err != nil {
			return
		}
		response := make([]byte, binary.BigEndian.Uint32(length))
		if _, err = io.ReadFull(broker, response); err == nil {
			err = (*l.lie.Load())(client, response)
		}
	}
}

func flood(length uint32) lie {
	return func(client net.Conn, response []byte) error {
		_, err := client.Write(binary.BigEndian.AppendUint32(nil, length))
		for rest := append(response[:4:4], make([]byte, 1<<16)...); err == nil; rest = rest[4:] {
			if _, err = client.Write(rest); len(rest) < 8 {
				rest = make([]byte, 1<<16)
			}
		}
		return err
	}
}

// The producer keeps its deadline and memory bound, and recovers with the broker.
func TestMalformedResponsesUseBoundedTimeAndMemory(t *testing.T) {
	for name, handler := range map[string]lie{
		"huge response":  flood(1 << 30),
		"zero length":    flood(0),
		"maximum length": flood(16 << 20),
		"wrong correlation id": func(client net.Conn, response []byte) error {
			response[3]++
			return truth(client, response)
		},
		"slow bytes": func(client net.Conn, response []byte) error {
			for _, b := range framed(response) {
				if _, err := client.Write([]byte{b}); err != nil {
					return err
				}
				time.Sleep(200 * time.Millisecond)
			}
			return nil
		},
	} {
		for _, connected := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, connected %t", name, connected), func(t *testing.T) {
				t.Parallel()
				liar, p := lied(t)
				if connected {
					requirePublished(t, p, numbered(1))
				}
				liar.tell(handler)
				deadline := time.Now().Add(2 * time.Second)
				outcomes, err := p.Publish(t.Context(), numbered(10), event.NewDeadline(deadline))
				require.Less(t, time.Since(deadline), deadlineSlack)
				require.Error(t, err)
				t.Log(err)
				require.Less(t, len(err.Error()), 2000)
				require.Zero(t, count(outcomes, event.Published))
				var m runtime.MemStats
				runtime.ReadMemStats(&m)
				require.Less(t, m.HeapInuse, uint64(400<<20), "all of these tests together")
				liar.tell(truth)
				liar.cut()
				requireRecovers(t, p)
			})
		}
	}
}

func requireRecovers(t *testing.T, p *publish.Producer) {
	t.Helper()
	require.Eventually(t, func() bool {
		outcomes, err := publishBatch(t, p, numbered(10))
		return err == nil && count(outcomes, event.Published) == 10
	}, time.Minute, 10*time.Millisecond)
}

var garbled = flag.Int("garbled", 50, "batches per subtest with corrupt responses")

func TestProducerRecoversFromCorruptResponses(t *testing.T) {
	seed := effort.Seed()
	t.Log("seed", seed)
	for n := range 4 {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(seed, uint64(n)))
			liar, p := lied(t)
			liar.tell(garble(random))
			for range *garbled {
				_, _ = p.Publish(t.Context(), numbered(10), event.NewDeadline(time.Now().Add(300*time.Millisecond)))
			}
			liar.tell(truth)
			liar.cut()
			requireRecovers(t, p)
		})
	}
}

// garble corrupts one response in five.
func garble(random *rand.Rand) lie {
	var mu sync.Mutex // A producer has several connections.
	return func(client net.Conn, response []byte) error {
		mu.Lock()
		defer mu.Unlock()
		if random.IntN(5) > 0 {
			return truth(client, response)
		}
		const correlationID = 4 // Kept, or the rest would not be parsed.
		const throttleTime = 4  // Kept, or the producer would stop sending.
		switch random.IntN(4) {
		case 0:
			response = response[:correlationID+random.IntN(len(response)-correlationID+1)]
		case 1:
			response = append(response, response[correlationID:]...)
		default:
			for range 1 + random.IntN(4) {
				response[correlationID+random.IntN(max(1, len(response)-correlationID-throttleTime))] = byte(random.Uint32())
			}
		}
		return truth(client, response)
	}
}

// An early or late response must not get a throttle time past the filter: sarama would sleep for 24 days.
func TestOutOfOrderResponsesCannotThrottle(t *testing.T) {
	for name, second := range map[string]func(client net.Conn, response []byte, n int) error{
		"early": func(client net.Conn, response []byte, n int) error {
			if n > 1 {
				return truth(client, response)
			}
			_, err := client.Write(append(framed(response), framed(maxThrottleResponse(1))...))
			return err
		},
		"late": func(client net.Conn, response []byte, n int) error {
			switch n {
			case 1:
				time.Sleep(2300 * time.Millisecond) // After 2.1 s sarama retries with an older version.
				response = make([]byte, 10)
			case 2:
				response = maxThrottleResponse(2)
			}
			return truth(client, response)
		},
	} {
		t.Run(name, func(t *testing.T) {
			checkGoroutineLeaks(t)
			liar, p := lied(t, func(c *publish.Config) { c.RequestTimeout = 100 * time.Millisecond })
			var mu sync.Mutex
			responses := map[net.Conn]int{}
			liar.tell(func(client net.Conn, response []byte) error {
				mu.Lock()
				defer mu.Unlock()
				responses[client]++
				if len(responses) == 2 { // The first connection only fetches metadata.
					return second(client, response, responses[client])
				}
				return truth(client, response)
			})
			_, err := p.Publish(t.Context(), numbered(1), event.NewDeadline(time.Now().Add(4*time.Second)))
			t.Log(err)
		})
	}
}

func checkGoroutineLeaks(t *testing.T) {
	t.Helper()
	before := goleak.IgnoreCurrent()
	t.Cleanup(func() { goleak.VerifyNone(t, append(ignored, before)...) })
}

func maxThrottleResponse(correlationID uint32) []byte {
	r := kmsg.NewPtrDescribeConfigsResponse()
	r.SetVersion(2)
	r.ThrottleMillis = math.MaxInt32
	return r.AppendTo(binary.BigEndian.AppendUint32(nil, correlationID))
}

func TestOversizeMetadataIsRefused(t *testing.T) {
	cluster := newCluster(t)
	cluster.ControlKey(int16(kmsg.Metadata), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		response := r.ResponseKind().(*kmsg.MetadataResponse)
		topic := kmsg.NewMetadataResponseTopic()
		topic.Topic = new(fleetTopic)
		partition := kmsg.NewMetadataResponseTopicPartition()
		partition.Replicas = make([]int32, 1000)
		topic.Partitions = slices.Repeat([]kmsg.MetadataResponseTopicPartition{partition}, 5000)
		response.Topics = append(response.Topics, topic)
		return response, nil, true
	})
	p := newProducer(t, cluster.ListenAddrs())
	err := p.Probe(t.Context())
	requireProblem(t, publish.Unreachable, err)
	require.ErrorContains(t, err, "is not between")
}
