package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/hack/mutations/overlay"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

// try returns the test that has noticed the mutation.
func (m mutation) try(ctx context.Context, dir string, whole *whole) (failed string, err error) {
	if err := whole.passes(ctx, m.test); err != nil {
		return "", fmt.Errorf("without any mutation: %w", err)
	}
	file, err := overlay.Write(dir, ".", m.change)
	if err != nil {
		return "", err
	}
	binary := filepath.Join(dir, "mutant.test")
	if err := build(ctx, binary, m.test.in, "-overlay", file); err != nil {
		return "", err
	}
	// A test that builds the relay itself must get the mutant too.
	output, err := m.test.run(ctx, binary, "GOFLAGS="+os.Getenv("GOFLAGS")+" -overlay="+file)
	if err == nil {
		return "", fmt.Errorf("it survives %s", m.test)
	}
	return verdict(output)
}

// test is a test, or a part of one, by the name that go test prints.
type test struct{ in, name string }

func (t test) String() string { return t.in + " " + t.name }

// pattern selects exactly this test.
func (t test) pattern() string {
	parts := strings.Split(t.name, "/")
	for i, part := range parts {
		parts[i] = "^" + regexp.QuoteMeta(part) + "$"
	}
	return strings.Join(parts, "/")
}

// run runs it where go test would. The error is that the binary reports a failure.
func (t test) run(ctx context.Context, binary string, environment ...string) (output string, err error) {
	cmd := exec.CommandContext(ctx, binary, "-test.run", t.pattern(), "-test.v", "-test.failfast", "-test.timeout", "5m")
	// rapid would save each failing case in the tree, and replay it for the next mutant.
	cmd.Dir, cmd.Env = t.in, slices.Concat(os.Environ(), []string{service.Variable + "=1", "RAPID_NOFAILFILE=1"}, environment)
	text, err := cmd.CombinedOutput()
	return string(text), err
}

func build(ctx context.Context, binary, in string, flags ...string) error {
	args := append([]string{"test", "-c", "-vet=off", "-ldflags=-s -w", "-o", binary}, flags...)
	cmd := exec.CommandContext(ctx, "go", append(args, "./"+in)...)
	// Compiling takes most of a run, and is a third faster when the compiler rarely collects garbage.
	cmd.Env = append(os.Environ(), "GOGC=off", "GOMEMLIMIT=1GiB")
	output, err := cmd.CombinedOutput()
	if err != nil {
		return fmt.Errorf("it does not compile: %w: %s", err, output)
	}
	return nil
}

var (
	failure = regexp.MustCompile(`(?m)^\s*--- FAIL: (\S+)`)
	// broken is what a statement that means nothing makes PostgreSQL say, but for a lack of
	// privileges.
	broken = regexp.MustCompile(`SQLSTATE 42(?:[^5]|5[^0]|50[^1])`)
	// refusedByPublication has a code of that class too, for a correct statement on a table that a
	// test has spoilt.
	refusedByPublication = regexp.MustCompile(`cannot (update|delete from) table .* \(SQLSTATE 42P10\)`)
)

// verdict returns the innermost test that has failed by itself.
func verdict(output string) (failed string, err error) {
	if strings.Contains(output, "\npanic: ") {
		return "", fmt.Errorf("it makes the test panic: %s", output)
	}
	if broken.MatchString(refusedByPublication.ReplaceAllString(output, "")) {
		return "", fmt.Errorf("it is no SQL: %s", output)
	}
	for _, found := range failure.FindAllStringSubmatch(output, -1) {
		if len(found[1]) > len(failed) {
			failed = found[1]
		}
	}
	if failed == "" {
		return "", fmt.Errorf("no test has failed: %s", output)
	}
	return failed, nil
}

// whole is the tree without mutations: what its tests say is asked once.
type whole struct {
	dir string
	// built are the binaries by package, said the verdicts.
	built map[string]string
	said  map[test]error
}

func newWhole(dir string) *whole {
	return &whole{dir: dir, built: map[string]string{}, said: map[test]error{}}
}

// passes says whether a test is there and passes.
func (w *whole) passes(ctx context.Context, t test) error {
	if said, known := w.said[t]; known {
		return said
	}
	w.said[t] = w.look(ctx, t)
	return w.said[t]
}

func (w *whole) look(ctx context.Context, t test) error {
	binary := w.built[t.in]
	if binary == "" {
		binary = filepath.Join(w.dir, strings.ReplaceAll(t.in, "/", "_")+".test")
		if err := build(ctx, binary, t.in); err != nil {
			return err
		}
		w.built[t.in] = binary
	}
	output, err := t.run(ctx, binary)
	if err != nil {
		return fmt.Errorf("%s fails: %w: %s", t, err, output)
	}
	if !strings.Contains(output, "--- PASS: "+strings.ReplaceAll(t.name, " ", "_")+" ") {
		return errors.New(t.String() + " does not run")
	}
	return nil
}
