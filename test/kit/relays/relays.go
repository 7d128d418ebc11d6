// Package relays runs the real binary as relay processes, for the tests that
// stop, freeze and kill them.
package relays

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// WithoutManager is a flag for Build that leaves Kubernetes out. Relay pods run such a binary.
const WithoutManager = "-tags=nomanager"

// Build builds the binary into dir, without symbols, and returns its path. It passes flags to the
// go command.
func Build(ctx context.Context, dir string, flags ...string) (string, error) {
	binary := filepath.Join(dir, "relayfleet")
	// Unlike go build, go run keeps the linked program in the build cache, so only the first suite
	// links it. With -exec, go run copies the program instead of running it.
	args := slices.Concat([]string{"run", "-exec", "cp"}, flags, []string{"github.com/relayfleet/relayfleet", binary})
	output, err := exec.CommandContext(ctx, "go", args...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("build the binary: %w: %s", err, output)
	}
	return binary, nil
}

// BuildCommit unpacks a commit of this repository into dir, builds its binary without the manager,
// and returns the binary's path.
func BuildCommit(ctx context.Context, dir, commit string) (string, error) {
	const script = `mkdir -p "$2"
		git -C "$(git rev-parse --show-toplevel)" archive "$1" | tar -x -C "$2"
		go -C "$2" build -buildvcs=false "$3" -o bin/relayfleet .`
	output, err := exec.CommandContext(ctx, "bash", "-ec", script, "build", commit, dir, WithoutManager).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("build commit %s: %w: %s", commit, err, output)
	}
	return filepath.Join(dir, "bin", "relayfleet"), nil
}

// Options say which relay to start. Binary, Dir, Name, and Settings or Config are required.
type Options struct {
	// Binary is the path that Build returned.
	Binary string
	// Dir takes the relay's settings file and its output.
	Dir string
	// Name must be unique in Dir. POD_NAME and POD_UID are derived from it.
	Name     string
	Settings settings.Settings
	// Config is the path of a settings file, in place of Settings.
	Config string
	// Flags are further flags of the command.
	Flags []string
	// Environment are further variables, name=value.
	Environment []string
	// Grace is how long sends may go on after SIGTERM; unset: the relay's default.
	Grace time.Duration
	// MemoryLimit is a container limit in bytes, or 0. It only sets GOMEMLIMIT, as the operator does.
	MemoryLimit int64
	// MetricsAddress is where the relay serves metrics; unset: nowhere.
	MetricsAddress string
	// WithoutReport serves neither report nor probes. Their port stays reserved, which limits a
	// process to some thousand relays.
	WithoutReport bool
}

// memoryTargetPercent matches the value in controllers/resources.
const memoryTargetPercent = 90

// Relay is a relay process, running or not.
type Relay struct {
	// Name is Options.Name.
	Name    string
	address string
	output  string
	process *os.Process

	// mostFiles is the largest size of the file-backed pages that watchFiles has seen.
	mostFiles atomic.Int64

	ended chan struct{}
	// Both are written before ended is closed, and read after.
	exitCode int
	used     time.Duration
}

// Start starts a relay and returns at once. It is killed when the calling
// process ends, however that ends.
func Start(o Options) (*Relay, error) {
	config, err := o.settingsFile()
	if err != nil {
		return nil, err
	}
	r := &Relay{Name: o.Name, output: filepath.Join(o.Dir, o.Name+".log"), ended: make(chan struct{})}
	if !o.WithoutReport {
		port, err := service.FreePorts(1)
		if err != nil {
			return nil, err
		}
		r.address = net.JoinHostPort(service.Loopback, strconv.Itoa(port))
	}
	args := []string{"relay", "--config", config, "--listen", r.address, "--metrics-listen=" + o.MetricsAddress}
	if o.Grace > 0 {
		args = append(args, "--grace", o.Grace.String())
	}
	cmd := exec.Command(o.Binary, append(args, o.Flags...)...)
	cmd.Env = append([]string{"POD_NAME=" + o.Name, "POD_UID=uid-of-" + o.Name}, o.Environment...)
	if o.MemoryLimit > 0 {
		cmd.Env = append(cmd.Env, "GOMEMLIMIT="+strconv.FormatInt(o.MemoryLimit/100*memoryTargetPercent, 10))
	}
	cmd.SysProcAttr = service.WithDeathSignal(&syscall.SysProcAttr{Setsid: true}, syscall.SIGKILL)
	err = r.start(cmd)
	if err == nil && o.MemoryLimit > 0 {
		go r.watchFiles()
	}
	return r, err
}

func (o Options) settingsFile() (string, error) {
	if o.Config != "" {
		return o.Config, nil
	}
	data, err := settings.Render(o.Settings)
	if err != nil {
		return "", err
	}
	path := filepath.Join(o.Dir, o.Name+".yaml")
	return path, os.WriteFile(path, data, 0o600)
}

func (r *Relay) start(cmd *exec.Cmd) error {
	output, err := os.Create(r.output)
	if err != nil {
		return err
	}
	defer output.Close()
	cmd.Stdout, cmd.Stderr = output, output
	started := make(chan error)
	go func() {
		// The kernel sends the death signal when the thread that started the
		// process ends, so that thread has to stay.
		runtime.LockOSThread()
		err := cmd.Start()
		r.process = cmd.Process
		started <- err
		if err == nil {
			_ = cmd.Wait() // ProcessState has the result.
			r.exitCode = exitCode(cmd.ProcessState)
			r.used = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
			close(r.ended)
		}
	}()
	return <-started
}

// exitCode is 128 plus the signal's number for a process that a signal ended,
// as a shell has it.
func exitCode(state *os.ProcessState) int {
	if status, ok := state.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return 128 + int(status.Signal())
	}
	return state.ExitCode()
}

// PID is the id of the process.
func (r *Relay) PID() int { return r.process.Pid }

// Signal sends a signal; a relay that has ended is no error.
func (r *Relay) Signal(signal syscall.Signal) error {
	if err := r.process.Signal(signal); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("signal relay %s: %w", r.Name, err)
	}
	return nil
}

// Freeze sends SIGSTOP and waits until the process has stopped.
func (r *Relay) Freeze(ctx context.Context) error {
	process, err := service.Find(r.PID())
	if err == nil {
		err = process.Freeze(ctx)
	}
	if err != nil {
		return fmt.Errorf("relay %s: %w", r.Name, err)
	}
	return nil
}

// Thaw resumes a frozen process.
func (r *Relay) Thaw() error { return r.Signal(syscall.SIGCONT) }

// Running tells whether the process has not ended.
func (r *Relay) Running() bool {
	select {
	case <-r.ended:
		return false
	default:
		return true
	}
}

// Wait waits for the process to end and returns its exit code: 128 plus the
// number of the signal, if one has ended it.
func (r *Relay) Wait(ctx context.Context) (int, error) {
	select {
	case <-r.ended:
		return r.exitCode, nil
	case <-ctx.Done():
		return 0, fmt.Errorf("wait for relay %s to end: %w", r.Name, ctx.Err())
	}
}

// ProcessorTime returns the CPU time of the process. Call it after Wait.
func (r *Relay) ProcessorTime() time.Duration { return r.used }

// Output is everything that the process has printed.
func (r *Relay) Output() (string, error) {
	text, err := os.ReadFile(r.output)
	return string(text), err
}

// requestTimeout is needed because a frozen relay does not respond.
const requestTimeout = 2 * time.Second

// Report fetches the relay's report.
func (r *Relay) Report(ctx context.Context) (report.Report, error) {
	_, body, err := r.get(ctx, report.Path)
	if err != nil {
		return report.Report{}, err
	}
	return report.Decode(body)
}

// Ready asks the relay's readiness probe.
func (r *Relay) Ready(ctx context.Context) (bool, error) {
	status, _, err := r.get(ctx, "/readyz")
	return status == http.StatusOK, err
}

func (r *Relay) get(ctx context.Context, path string) (status int, body []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+r.address+path, http.NoBody)
	if err != nil {
		return 0, nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, nil, fmt.Errorf("ask relay %s: %w", r.Name, err)
	}
	defer response.Body.Close()
	body, err = io.ReadAll(io.LimitReader(response.Body, report.MaxBytes+1))
	return response.StatusCode, body, err
}
