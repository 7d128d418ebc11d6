package pipeline

import (
	"context"
	"strconv"
	"testing"
	"time"
)

// fixture is a pipeline over fakes, for use with synctest.
type fixture struct {
	store            *fakeStore
	publisher        *fakePublisher
	database, broker fakeCheck
	pipeline         *Pipeline
}

func newFixture(rows int) *fixture {
	ids := make([]string, rows)
	for i := range ids {
		ids[i] = strconv.Itoa(i)
	}
	f := &fixture{store: newFakeStore(ids...), publisher: &fakePublisher{took: time.Millisecond}}
	f.pipeline = New(f.config())
	return f
}

func (f *fixture) config() Config {
	return Config{
		Store: f.store, Capabilities: capable, Publishers: []Publisher{f.publisher}, CheckDatabase: f.database.check, CheckBroker: f.broker.check,
		BatchSize: 10, Diagnose: diagnoseFake, Retry: testPolicy, Grace: 10 * time.Second,
	}
}

// start runs the relay; the returned function stops it and waits for its end.
func (f *fixture) start(t *testing.T) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		f.pipeline.Run(ctx)
	}()
	return func() { cancel(); <-ended }
}

func (f *fixture) withWorkers(n int, change func(*Config)) {
	c := f.config()
	for range n - 1 {
		c.Publishers = append(c.Publishers, f.publisher)
	}
	if change != nil {
		change(&c)
	}
	f.pipeline = New(c)
}

// on adds an observer for notices of one type.
func on[N Notice](c *Config, observe func(N)) {
	c.Observer = Observers(c.Observer, func(notice Notice) {
		if n, ok := notice.(N); ok {
			observe(n)
		}
	})
}
