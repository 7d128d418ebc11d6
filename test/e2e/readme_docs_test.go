//go:build verify

package e2e

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestDocsOfReadme applies the README's example to an empty database and a missing topic.
func TestDocsOfReadme(t *testing.T) {
	needCluster(t)
	const name = "readme" // The demo uses shop.
	s := newDocsShell(t)
	s.useDatabase(name)
	s.replace("shop", name, "orders.events", name, "kafka-bootstrap:9092", testStack.PodBrokers[0])
	_ = testStack.Admin().DeleteTopic(t.Context(), name) // An earlier run on this cluster leaves it behind.
	s.bash(fmt.Sprintf(`kubectl create namespace readme
		kubectl -n readme create secret generic orders-db-app --from-literal=uri=%q
		kubectl -n readme create secret generic orders-db-ca --from-file=ca.crt`, testStack.Database().PodURL(name, "postgres")), "")
	defer s.bash("kubectl delete namespace readme", "")

	s.bash("kubectl apply -f - && kubectl -n readme wait --for=condition=Ready outboxrelay/orders --timeout=5m", s.code("readme/example"))
	s.run("readme/insert")
	record := s.bash(fmt.Sprintf("timeout 60 kcat -C -q -b %s -t readme -c 1 -f '%%k %%s'", testStack.Broker().Addresses()[0]), "")
	require.Equal(t, `order-7 {"paid": true}`, record)
}
