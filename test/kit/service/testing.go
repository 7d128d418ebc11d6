package service

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
)

// Variable is the environment variable that lets tests download and start servers, if it is 1.
const Variable = "RELAYFLEET_TEST_SERVERS"

// Need skips the test unless Variable asks for servers. A test calls it, usually through a
// fixture, before it downloads anything or runs a program that does not come with Go.
func Need(t testing.TB) {
	t.Helper()
	if os.Getenv(Variable) != "1" {
		t.Skip("needs a server or a tool: run `hack/test ./PACKAGE` or `make test-all`, or set " + Variable + "=1")
	}
}

// Shared returns a function that a test calls before it uses the servers that its package shares.
// The function skips the test as Need does, and the first call runs start. The package's TestMain
// must call Main.
//
// If start fails, the whole test binary ends. No test is reported as failed, so hack/mutations
// cannot take a server that did not start for a mutation that was noticed.
func Shared(start func(context.Context) error) (need func(testing.TB)) {
	startOnce := sync.OnceFunc(func() {
		if err := start(context.Background()); err != nil {
			Explain(os.Stderr, err)
			exit(1)
		}
	})
	return func(t testing.TB) {
		t.Helper()
		Need(t)
		startOnce()
	}
}

var atExit struct {
	sync.Mutex
	stops []func(context.Context) error
}

// AtExit has Main call stop after the last test. What was registered last is stopped first.
func AtExit(stop func(context.Context) error) {
	atExit.Lock()
	defer atExit.Unlock()
	atExit.stops = append(atExit.stops, stop)
}

// Main runs the tests, stops the servers that they have shared, and ends the process.
func Main(m *testing.M) { exit(m.Run()) }

func exit(code int) {
	atExit.Lock()
	for _, stop := range slices.Backward(atExit.stops) {
		if err := stop(context.Background()); err != nil {
			Explain(os.Stderr, err)
			code = 1
		}
	}
	os.Exit(code)
}

// Fetch returns the folder of a program that hack/fetch knows, and downloads it if it is missing.
func Fetch(ctx context.Context, name string) (folder string, err error) {
	_, thisFile, _, ok := runtime.Caller(0)
	if !ok {
		return "", errors.New("cannot find the checkout")
	}
	fetch := exec.CommandContext(ctx, filepath.Join(filepath.Dir(thisFile), "../../../hack/fetch"), name)
	fetch.Stderr = os.Stderr
	output, err := fetch.Output()
	if err != nil {
		return "", fmt.Errorf("hack/fetch %s: %w", name, err)
	}
	return strings.TrimSpace(string(output)), nil
}

// KubernetesPrograms returns the folder of kube-apiserver, etcd and kubectl. KUBEBUILDER_ASSETS
// names another one than that of hack/fetch.
func KubernetesPrograms(ctx context.Context) (folder string, err error) {
	if given := os.Getenv("KUBEBUILDER_ASSETS"); given != "" {
		return given, nil
	}
	return Fetch(ctx, "kubernetes")
}
