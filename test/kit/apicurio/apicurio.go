// Package apicurio runs a real schema registry for tests. It keeps its schemas in memory.
package apicurio

import (
	"context"
	"net"
	"net/http"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/service"
)

// version is the newest whose application is published to Maven as an archive that runs.
const version = "2.3.1.Final"

// Start returns the URL of Confluent's API. The registry ends with the test.
func Start(t testing.TB) string {
	t.Helper()
	program, err := service.Cached(t.Context(), "apicurio-"+version, func(ctx context.Context, dir string) error {
		return service.Run(ctx, nil, dir, nil, "mvn", "-q", "-B", "dependency:unpack",
			"-Dartifact=io.apicurio:apicurio-registry-app:"+version+":tar.gz:all", "-DoutputDirectory="+dir)
	})
	require.NoError(t, err)
	port, err := service.FreePorts(1)
	require.NoError(t, err)
	dir := t.TempDir()
	process, err := service.Start(service.Command{
		Args: []string{
			"java", "-Dquarkus.http.host=" + service.Loopback, "-Dquarkus.http.port=" + strconv.Itoa(port),
			"-jar", filepath.Join(program, "apicurio-registry-app-"+version+"-runner.jar"),
		},
		Dir: dir, LogFile: filepath.Join(dir, "log"), DeathSignal: syscall.SIGKILL,
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, process.End(context.Background(), syscall.SIGKILL, time.Second)) })
	url := "http://" + net.JoinHostPort(service.Loopback, strconv.Itoa(port)) + "/apis/ccompat/v6"
	require.Eventually(t, func() bool {
		response, err := http.Get(url + "/subjects")
		return err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK
	}, 2*time.Minute, 200*time.Millisecond, "Apicurio does not start")
	return url
}
