package selftest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// This file runs a relay in a child process, so that killing it is a real crash. After Kafka has
// acknowledged a batch, and before the relay records that in the database, the child's observer
// tells the test and waits for a reply. The test either replies at once or sends SIGKILL. So the
// pipeline needs no code for the test. The messages are JSON, on standard input and output.

// assignment is the first message to the child process. It is sent through a pipe, which needs no
// file system and hides the database URL.
type assignment struct {
	Settings    settings.Settings
	DatabaseURL string
}

// answer is the child's message for each batch that the broker has acknowledged.
type answer struct {
	Rows []string
	// WasWoken says that a notification has woken the relay since its last answer.
	WasWoken bool
}

const (
	// After warmUpBatches, a relay has caught up with its predecessor and its four workers have
	// logged in. Only then do events count for the latency.
	warmUpBatches = 8
	// warmLife is how long a relay publishes after its warm-up before it is killed.
	warmLife = 1500 * time.Millisecond
	// maxLife is the timeout for a relay that publishes too few batches. It leaves time to wait for
	// the predecessor's lease to expire.
	maxLife = 45 * time.Second
)

// startAndKill runs one relay in a child process and kills it. It succeeds if the relay was killed
// after publishing a batch and before recording that in the database.
func (t *test) startAndKill(ctx context.Context) error {
	ctx, kill := context.WithTimeout(ctx, maxLife)
	defer kill()
	child := exec.CommandContext(ctx, t.Command[0], t.Command[1:]...)
	child.Stderr = os.Stderr
	input, inputErr := child.StdinPipe()
	output, outputErr := child.StdoutPipe()
	if err := errors.Join(inputErr, outputErr, child.Start()); err != nil {
		return fmt.Errorf("start a relay: %w", err)
	}
	isHeld := t.followRelay(json.NewDecoder(output), json.NewEncoder(input))
	kill()
	if err := child.Wait(); !isHeld {
		return errors.Join(fmt.Errorf("a relay has ended, or published too little within %s", maxLife), err)
	}
	return nil
}

// followRelay sends the child its settings, and records the batches that it publishes. After
// warmLife it withholds a reply and returns true, which leaves the child waiting with a batch that
// is in Kafka but not recorded in the database. It returns false if the child ends first.
func (t *test) followRelay(from *json.Decoder, to *json.Encoder) bool {
	if to.Encode(assignment{t.settings, t.settings.Database.URL()}) != nil {
		return false
	}
	var warmSince time.Time
	for batches := 1; ; batches++ {
		var a answer
		if from.Decode(&a) != nil {
			return false
		}
		t.history.acknowledged(a.Rows, warmSince)
		switch {
		case batches == warmUpBatches:
			warmSince = time.Now()
		case batches > warmUpBatches:
			t.history.wakeUps.count(a.WasWoken)
			if time.Since(warmSince) > warmLife {
				return true
			}
		}
		if to.Encode(true) != nil {
			return false
		}
	}
}

// RunRelay runs the relay in the child process. It stops when its input is closed, so it never
// outlives the test.
func RunRelay(ctx context.Context, input io.Reader, output io.Writer) error {
	from, to := json.NewDecoder(input), json.NewEncoder(output)
	var given assignment
	if from.Decode(&given) != nil || !outbox.Table(given.Settings.Table).IsScratch() {
		return errors.New("only `relayfleet selftest` itself starts this relay")
	}
	if given.DatabaseURL != "" {
		given.Settings.Database = given.Settings.Database.WithURL(given.DatabaseURL)
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	replies := make(chan struct{})
	go func() {
		for from.Decode(new(bool)) == nil {
			replies <- struct{}{}
		}
		close(replies)
		stop()
	}()
	var wasWoken atomic.Bool
	var talking sync.Mutex
	r, err := openRelay(given.Settings, func(notice pipeline.Notice) { //nolint:contextcheck // Opening connects nowhere.
		switch n := notice.(type) {
		case pipeline.WokenUp:
			wasWoken.Store(true)
		case pipeline.Published:
			talking.Lock()
			defer talking.Unlock()
			if rows := acknowledgedRows(n); len(rows) > 0 && to.Encode(answer{rows, wasWoken.Swap(false)}) == nil {
				<-replies
			}
		}
	})
	if err != nil {
		return err
	}
	defer r.Close()
	r.Run(ctx)
	return nil
}

func acknowledgedRows(n pipeline.Published) (rows []string) {
	for i, o := range n.Outcomes {
		if o.Kind == event.Published && !o.IsEarlier {
			rows = append(rows, n.Batch.Events[i].Row)
		}
	}
	return rows
}
