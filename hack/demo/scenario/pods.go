package scenario

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/test/kit/load"
)

//go:embed orders.yaml
var ordersYAML string

// pods is a fleet that the operator runs and scales.
type pods struct {
	stack *stack.Stack
	setup Setup
	logs  *stack.Logs
}

// newPods first removes the fleet of an earlier run, which would publish from the new table.
func newPods(ctx context.Context, s *stack.Stack, setup Setup, faults *load.Faults) (*pods, error) {
	if _, err := s.Kubectl.Run(ctx, "delete", "outboxrelay", "orders", "-n", setup.Name, "--ignore-not-found"); err != nil {
		return nil, err
	}
	p := &pods{stack: s, setup: setup}
	err := stack.Await(ctx, time.Minute, "the relays of an earlier run end", func(ctx context.Context) (bool, string, error) {
		names, err := p.names(ctx)
		return len(names) == 0, fmt.Sprintf("%d are still there", len(names)), err
	})
	if err != nil {
		return nil, err
	}
	p.logs = s.ReadLogs(ctx, setup.Name)
	faults.Listen("orders", p.logs.Of("orders"))
	return p, nil
}

func (p *pods) start(ctx context.Context, database stack.Database) error {
	return p.stack.Kubectl.Apply(ctx, namespaceAndSecrets(p.setup.Name, database)+"---\n"+outboxRelay(p.stack, p.setup, database))
}

func (p *pods) state(ctx context.Context) (fleetState, error) {
	var resource struct {
		Status struct {
			Conditions    []struct{ Type, Status, Reason, Message string }
			ReadyReplicas int
			Scaling       struct {
				DesiredReplicas int
				Reason, Message string
			}
		}
	}
	err := p.stack.Kubectl.Get(ctx, &resource, "outboxrelay", "orders", "-n", p.setup.Name)
	status := resource.Status
	state := fleetState{ready: status.ReadyReplicas, desired: status.Scaling.DesiredReplicas, decision: status.Scaling.Reason, detail: status.Scaling.Message}
	for _, c := range status.Conditions {
		if c.Type == "Ready" && c.Status != "True" {
			state.detail = c.Reason + ": " + c.Message
		}
	}
	return state, err
}

func (p *pods) names(ctx context.Context) ([]string, error) {
	out, err := p.stack.Kubectl.Run(ctx, "get", "pods", "-n", p.setup.Name, "-o", "jsonpath={.items[*].metadata.name}",
		"-l", "app.kubernetes.io/component=relay,app.kubernetes.io/instance=orders")
	return strings.Fields(out), err
}

func (p *pods) killOne(ctx context.Context) (exitCode int, err error) {
	names, err := p.names(ctx)
	if err != nil {
		return 0, err
	}
	if len(names) == 0 {
		return 0, errors.New("there is no relay to kill")
	}
	return p.stack.Kill(ctx, p.setup.Name, names[0])
}

// problems asks the plugin, as a user would.
func (p *pods) problems(ctx context.Context) ([]string, error) {
	type problem struct{ Reason, Message string }
	var status struct {
		State, Reason, Message string
		Problems               []problem
	}
	out, err := p.stack.RunPlugin(ctx, "status", "orders", "-n", p.setup.Name, "-o", "json")
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal([]byte(out), &status); err != nil {
		return nil, fmt.Errorf("read kubectl relayfleet status: %w", err)
	}
	// A fleet whose relays have not reported yet is Unknown, although it lists no problem.
	if status.State != "Publishing" && len(status.Problems) == 0 {
		status.Problems = []problem{{status.Reason, status.Message}}
	}
	var found []string
	for _, listed := range status.Problems {
		found = append(found, listed.Reason+": "+listed.Message)
	}
	return found, nil
}

// close leaves the relays running, for the user to look at.
func (p *pods) close() { p.logs.Stop() }

// namespaceAndSecrets are as a database operator leaves them, in a namespace
// that admits only pods of the restricted profile.
func namespaceAndSecrets(namespace string, d stack.Database) string {
	return fmt.Sprintf(`
apiVersion: v1
kind: Namespace
metadata: {name: %[1]s, labels: {pod-security.kubernetes.io/enforce: restricted}}
---
apiVersion: v1
kind: Secret
metadata: {name: orders-db-app, namespace: %[1]s}
stringData: {uri: %[2]q}
---
apiVersion: v1
kind: Secret
metadata: {name: orders-db-ca, namespace: %[1]s}
stringData: {ca.crt: %[3]q}
`, namespace, d.PodURL, d.CA)
}

func outboxRelay(s *stack.Stack, setup Setup, d stack.Database) string {
	tls := "{caFrom: {secretKeyRef: {name: orders-db-ca, key: ca.crt}}}"
	switch {
	case d.CA == "" && strings.Contains(d.PodURL, "sslmode=disable"):
		tls = "{mode: Disable}"
	case d.CA == "":
		tls = "{mode: Require}"
	}
	return strings.NewReplacer("${BROKERS}", strings.Join(s.PodBrokers, ", "), "${TLS}", tls, "${LEASE}", fmt.Sprint(setup.lease().Seconds()),
		"${NAMESPACE}", setup.Name, "${TOPIC}", setup.Topic, "${PRESET}", string(setup.Preset), "${DELIVERY}", string(setup.delivery()),
		"${ORDERING}", string(setup.ordering())).Replace(ordersYAML)
}
