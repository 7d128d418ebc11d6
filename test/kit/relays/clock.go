package relays

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// Clock is the wall clock of relays that BuildWithClock has built. The machine's own clock
// is left alone.
type Clock struct{ file string }

// NewClock returns a clock without an offset. dir must outlive the relays.
func NewClock(dir string) (Clock, error) {
	c := Clock{filepath.Join(dir, "clock")}
	return c, os.WriteFile(c.file, make([]byte, 8), 0o600)
}

// Environment is for Options.Environment.
func (c Clock) Environment() []string { return []string{clockVariable + "=" + c.file} }

// Step sets the clock's offset from real time, with immediate effect.
func (c Clock) Step(offset time.Duration) error {
	file, err := os.OpenFile(c.file, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = file.Write(binary.LittleEndian.AppendUint64(nil, uint64(int64(offset.Seconds()))))
	return errors.Join(err, file.Close())
}

// clockVariable names the file that says by how many seconds the clock is off.
const clockVariable = "RELAYFLEET_TEST_CLOCK"

// now is the line of time.Now that reads the clock.
const now = "sec, nsec, mono := runtimeNow()\n"

// stepped is appended to package time. It uses shared memory, because some callers of time.Now
// cannot make system calls.
const stepped = `
var steps = shared()

func shared() []byte {
	name, _ := syscall.Getenv("` + clockVariable + `")
	file, err := syscall.Open(name, syscall.O_RDONLY, 0)
	if err != nil {
		return nil
	}
	steps, _ := syscall.Mmap(file, 0, 8, syscall.PROT_READ, syscall.MAP_SHARED)
	return steps
}

func stepped() (seconds int64) {
	for i, b := range steps {
		seconds |= int64(b) << (8 * i)
	}
	return seconds
}
`

// BuildWithClock builds relays with an adjustable wall clock; the monotonic clock is unchanged. It
// recompiles package time and all its dependents, which takes minutes without a build cache.
func BuildWithClock(ctx context.Context, dir string) (path string, err error) {
	found, err := exec.CommandContext(ctx, "go", "list", "-f", "{{.Dir}}", "time").Output()
	if err != nil {
		return "", fmt.Errorf("find the code of the clock: %w", err)
	}
	original, patched := filepath.Join(strings.TrimSpace(string(found)), "time.go"), filepath.Join(dir, "time.go")
	code, err := os.ReadFile(original)
	if err != nil {
		return "", err
	}
	changed := strings.Replace(string(code), now, now+"\tsec += stepped()\n", 1)
	if changed == string(code) {
		return "", errors.New("cannot patch time.Now: its source has changed")
	}
	changed = strings.Replace(changed, "import (\n", "import (\n\t\"syscall\"\n", 1) + stepped
	if err := os.WriteFile(patched, []byte(changed), 0o600); err != nil {
		return "", err
	}
	overlay, err := json.Marshal(map[string]any{"Replace": map[string]string{original: patched}})
	if err != nil {
		return "", err
	}
	list := filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(list, overlay, 0o600); err != nil {
		return "", err
	}
	return Build(ctx, dir, WithoutManager, "-overlay", list)
}
