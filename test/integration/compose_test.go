package integration

import (
	"net"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/test/kit/service"
)

type composeService struct {
	Command     []string
	Environment map[string]string
	Healthcheck struct{ Test []string }
}

// composeRelay runs the relay of the compose file with other addresses, and returns it with its
// health check.
func (l *laptop) composeRelay(brokerAddress string) (relay *program, health func() *program) {
	l.t.Helper()
	var file struct{ Services map[string]composeService }
	require.NoError(l.t, yaml.Unmarshal([]byte(read(l.t, "../../config/examples/compose.yaml")), &file))
	own, login := file.Services["relay"], file.Services["postgres"].Environment
	url := "postgres://" + login["POSTGRES_USER"] + ":" + login["POSTGRES_PASSWORD"] + "@postgres:5432/" + login["POSTGRES_DB"] +
		"?sslmode=disable" // The image has no TLS, and its host is not loopback.
	require.Contains(l.t, file.Services["kafka"].Environment["KAFKA_ADVERTISED_LISTENERS"], "://"+own.Environment["RELAYFLEET_BROKERS"])
	require.Equal(l.t, []string{"CMD", "/relayfleet"}, own.Healthcheck.Test[:2])
	require.Contains(l.t, read(l.t, "../../Dockerfile"), `ENTRYPOINT ["/relayfleet"]`)

	variables := []string{"RELAYFLEET_LISTEN=" + l.freeAddress(), "RELAYFLEET_METRICS_LISTEN=", "RELAYFLEET_METRICS_PORT=tcp://127.0.0.1:1"}
	for name, value := range own.Environment {
		variables = append(variables, name+"="+strings.NewReplacer(url, l.url, "kafka:19092", brokerAddress, "orders", l.topic).Replace(value))
	}
	require.Contains(l.t, variables, "RELAYFLEET_DATABASE_URL="+l.url)
	return l.start(variables, append([]string{binary}, own.Command...)...),
		func() *program { return l.start(variables, append([]string{binary}, own.Healthcheck.Test[2:]...)...) }
}

func (l *laptop) freeAddress() string {
	port, err := service.FreePorts(1)
	require.NoError(l.t, err)
	return net.JoinHostPort(service.Loopback, strconv.Itoa(port))
}

func TestComposeRelayPublishesAndIsHealthy(t *testing.T) {
	t.Parallel()
	l := newLaptop(t)
	relay, health := l.composeRelay(broker.Addresses()[0])
	relay.awaitLog("relay ready")
	health().requireExit(0, "healthy")
	l.exec(`INSERT INTO outbox (payload) VALUES ('{}')`)
	require.Eventually(t, func() bool { return l.records() == 1 }, soon, often)
	relay.terminate()
	relay.requireExit(0)
	health().requireExit(1, "no relay reports")
}
