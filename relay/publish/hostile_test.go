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
type lie func(client net.Conn, answer []byte) error

func truth(client net.Conn, answer []byte) error {
	_, err := client.Write(framed(answer))
	return err
}

func framed(answer []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(answer))), answer...)
}

// liar stands between a producer and its broker.
type liar struct {
	address string
	lie     atomic.Pointer[lie]
	mu      sync.Mutex
	conns   []net.Conn
}

func (l *liar) tell(what lie) { l.lie.Store(&what) }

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
		answer := make([]byte, binary.BigEndian.Uint32(length))
		if _, err = io.ReadFull(broker, answer); err == nil {
			err = (*l.lie.Load())(client, answer)
		}
	}
}

// flood sends a length, and then bytes for as long as somebody listens.
func flood(length uint32) lie {
	return func(client net.Conn, answer []byte) error {
		_, err := client.Write(binary.BigEndian.AppendUint32(nil, length))
		for rest := append(answer[:4:4], make([]byte, 1<<16)...); err == nil; rest = rest[4:] {
			if _, err = client.Write(rest); len(rest) < 8 {
				rest = make([]byte, 1<<16)
			}
		}
		return err
	}
}

// A broker that promises a gigabyte, or never ends, costs little memory and no more time
// than the deadline; when it is well again, so is the producer.
func TestAHostileBrokerIsBounded(t *testing.T) {
	for name, what := range map[string]lie{
		"a huge answer":       flood(1 << 30),
		"a length of nothing": flood(0),
		"the most there is":   flood(16 << 20),
		"a wrong number": func(client net.Conn, answer []byte) error {
			answer[3]++
			return truth(client, answer)
		},
		"slow bytes": func(client net.Conn, answer []byte) error {
			for _, b := range framed(answer) {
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
				liar.tell(what)
				deadline := time.Now().Add(2 * time.Second)
				outcomes, err := p.Publish(t.Context(), numbered(10), event.NewDeadline(deadline))
				require.Less(t, time.Since(deadline), inTime)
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
		outcomes, err := publishSoon(t, p, numbered(10))
		return err == nil && count(outcomes, event.Published) == 10
	}, time.Minute, 10*time.Millisecond)
}

var garbled = flag.Int("garbled", 50, "batches for each broker that talks nonsense")

// Whatever becomes of a broker's answers, no batch ends in a panic, and the producer goes
// on when they are whole again.
func TestABrokerThatTalksNonsense(t *testing.T) {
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

// garble changes one answer in five.
func garble(random *rand.Rand) lie {
	var mu sync.Mutex // A producer has several connections.
	return func(client net.Conn, answer []byte) error {
		mu.Lock()
		defer mu.Unlock()
		if random.IntN(5) > 0 {
			return truth(client, answer)
		}
		const number = 4 // Without its number an answer is not read any further.
		const pause = 4  // At its end may be a pause, in which nothing would be sent.
		switch random.IntN(4) {
		case 0:
			answer = answer[:number+random.IntN(len(answer)-number+1)]
		case 1:
			answer = append(answer, answer[number:]...)
		default:
			for range 1 + random.IntN(4) {
				answer[number+random.IntN(max(1, len(answer)-number-pause))] = byte(random.Uint32())
			}
		}
		return truth(client, answer)
	}
}

// A broker that answers before it is asked, or one request late, cannot hide a pause that
// way: sarama would sleep through it for 24 days.
func TestAnswersOutOfTurn(t *testing.T) {
	for name, second := range map[string]func(client net.Conn, answer []byte, n int) error{
		"early": func(client net.Conn, answer []byte, n int) error {
			if n > 1 {
				return truth(client, answer)
			}
			_, err := client.Write(append(framed(answer), framed(pauseOfDays(1))...))
			return err
		},
		"late": func(client net.Conn, answer []byte, n int) error {
			switch n {
			case 1:
				time.Sleep(2300 * time.Millisecond) // After 2.1 s sarama asks again, for an older version.
				answer = make([]byte, 10)
			case 2:
				answer = pauseOfDays(2)
			}
			return truth(client, answer)
		},
	} {
		t.Run(name, func(t *testing.T) {
			leavesNothing(t)
			liar, p := lied(t, func(c *publish.Config) { c.RequestTimeout = 100 * time.Millisecond })
			var mu sync.Mutex
			answers := map[net.Conn]int{}
			liar.tell(func(client net.Conn, answer []byte) error {
				mu.Lock()
				defer mu.Unlock()
				answers[client]++
				if len(answers) == 2 { // The first connection only learns where the broker is.
					return second(client, answer, answers[client])
				}
				return truth(client, answer)
			})
			_, err := p.Publish(t.Context(), numbered(1), event.NewDeadline(time.Now().Add(4*time.Second)))
			t.Log(err)
		})
	}
}

// leavesNothing fails the test when goroutines are left at its end.
func leavesNothing(t *testing.T) {
	t.Helper()
	before := goleak.IgnoreCurrent()
	t.Cleanup(func() { goleak.VerifyNone(t, append(ignored, before)...) })
}

// pauseOfDays answers the request of that number.
func pauseOfDays(number uint32) []byte {
	r := kmsg.NewPtrDescribeConfigsResponse()
	r.SetVersion(2)
	r.ThrottleMillis = math.MaxInt32
	return r.AppendTo(binary.BigEndian.AppendUint32(nil, number))
}

// A topic of more partitions and replicas than any cluster has is refused, before it is read.
func TestEndlessMetadata(t *testing.T) {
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
