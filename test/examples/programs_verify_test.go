//go:build verify

package examples

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/service"
)

// patience is how long a test waits for one step.
const patience = time.Minute

// program is the beginning of a command line, with its folder and further variables.
type program struct {
	dir  string
	args []string
	env  []string
}

func command(args ...string) program { return program{args: args} }

func (p program) with(args ...string) program {
	p.args = slices.Concat(p.args, args)
	return p
}

func (p program) withEnv(env ...string) program {
	p.env = slices.Concat(p.env, env)
	return p
}

// run runs the program to a successful end and returns its standard output.
func (p program) run(t *testing.T) string {
	t.Helper()
	running := p.start(t)
	require.NoError(t, running.wait(), "%v:\n%s%s", p.args, running.stdout(), running.stderr())
	return running.stdout()
}

// fail runs a program that must fail, and returns its standard error.
func (p program) fail(t *testing.T) string {
	t.Helper()
	running := p.start(t)
	require.Error(t, running.wait(), "%v:\n%s", p.args, running.stdout())
	return running.stderr()
}

// process is a started program. It ends with the test at the latest.
type process struct {
	t     *testing.T
	dir   string
	stop  context.CancelFunc
	ended chan struct{}
	err   error // set before ended is closed
}

func (p program) start(t *testing.T) *process {
	t.Helper()
	ctx, stop := context.WithTimeout(t.Context(), 5*patience)
	running := &process{t: t, dir: t.TempDir(), stop: stop, ended: make(chan struct{})}
	cmd := exec.CommandContext(ctx, p.args[0], p.args[1:]...)
	cmd.Dir, cmd.SysProcAttr = p.dir, service.WithDeathSignal(&syscall.SysProcAttr{}, syscall.SIGKILL)
	// Java decodes its arguments by the locale.
	cmd.Env = slices.Concat(cmd.Environ(), []string{"LC_ALL=C.UTF-8"}, p.env)
	cmd.Stdout, cmd.Stderr = running.create("stdout"), running.create("stderr")
	require.NoError(t, cmd.Start())
	go func() {
		running.err = cmd.Wait()
		close(running.ended)
	}()
	t.Cleanup(func() {
		running.kill()
		if t.Failed() && running.stderr() != "" {
			t.Logf("standard error of %s:\n%s", filepath.Base(p.args[0]), running.stderr())
		}
	})
	return running
}

func (p *process) create(name string) *os.File {
	file, err := os.Create(filepath.Join(p.dir, name))
	require.NoError(p.t, err)
	p.t.Cleanup(func() { file.Close() })
	return file
}

func (p *process) wait() error {
	<-p.ended
	return p.err
}

// kill sends SIGKILL and waits for the end.
func (p *process) kill() {
	p.stop()
	<-p.ended
}

func (p *process) stdout() string { return read(p.t, filepath.Join(p.dir, "stdout")) }
func (p *process) stderr() string { return read(p.t, filepath.Join(p.dir, "stderr")) }

// await waits for something that the process brings about, and fails at once if the process ends
// instead.
func (p *process) await(what string, done func() bool) {
	p.t.Helper()
	for deadline := time.Now().Add(patience); !done(); {
		require.True(p.t, time.Now().Before(deadline), "timed out waiting until %s", what)
		select {
		case <-p.ended:
			p.t.Fatalf("the process ended (%v) before %s", p.err, what)
		case <-time.After(100 * time.Millisecond):
		}
	}
}

func lines(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == '\n' })
}

func write(t *testing.T, file, text string) {
	t.Helper()
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
}
