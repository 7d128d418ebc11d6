package publish_test

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// silentServer is the environment variable that passes the server address to the child process.
const silentServer = "RELAYFLEET_TEST_SILENT_SERVER"

func TestProcessStallIsNotABrokerProblem(t *testing.T) {
	t.Parallel()
	if server := os.Getenv(silentServer); server != "" {
		publishToSilentServer(t, server)
		return
	}
	server := testnet.NewFakeServer(t)
	for stopped, want := range map[time.Duration]string{0: string(problem.Unreachable), 4 * time.Second: "none"} {
		command := exec.Command(os.Args[0], "-test.run", "^TestProcessStallIsNotABrokerProblem$")
		command.Env = append(os.Environ(), silentServer+"="+server.Address())
		output, err := command.StdoutPipe()
		require.NoError(t, err)
		require.NoError(t, command.Start())
		lines := bufio.NewScanner(output)
		require.Equal(t, "begins", nextChildMessage(lines))
		if stopped > 0 {
			require.NoError(t, command.Process.Signal(syscall.SIGSTOP))
			time.Sleep(stopped) // Two seconds past the deadline.
			require.NoError(t, command.Process.Signal(syscall.SIGCONT))
		}
		require.Equal(t, want, nextChildMessage(lines), "stopped for %s", stopped)
		require.NoError(t, command.Wait())
	}
}

func nextChildMessage(lines *bufio.Scanner) string {
	for lines.Scan() {
		if word, found := strings.CutPrefix(lines.Text(), "child: "); found {
			return word
		}
	}
	return ""
}

func publishToSilentServer(t *testing.T, server string) {
	t.Helper()
	p := newProducer(t, []string{server})
	deadline := event.NewDeadline(time.Now().Add(2 * time.Second))
	fmt.Println("child: begins")
	outcomes, err := p.Publish(t.Context(), numbered(10), deadline)
	requireAll(t, event.Unsent, outcomes)
	code := "none"
	if found, ok := errors.AsType[*problem.Problem](err); ok {
		code = string(found.Code)
	}
	fmt.Println("child: " + code)
}
