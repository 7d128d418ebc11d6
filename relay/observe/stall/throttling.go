package stall

import (
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
)

// throttling returns a function that gives the throttled time since its previous call, or 0 if
// unknown.
func throttling(root fs.FS) func() time.Duration {
	file, before := findCPUStat(root)
	return func() time.Duration {
		if file == "" {
			return 0
		}
		now, ok := throttledTime(root, file)
		if !ok {
			return 0
		}
		held := now - before
		before = now
		return max(held, 0)
	}
}

// findCPUStat returns the cpu.stat file of the process's cgroup, and its throttled time so far. It
// also tries the mount's root, where containers see their own cgroup.
func findCPUStat(root fs.FS) (file string, now time.Duration) {
	own, err := fs.ReadFile(root, "proc/self/cgroup")
	if err != nil {
		return "", 0
	}
	for line := range strings.Lines(string(own)) {
		// The number of the hierarchy, its controllers, and the path in it.
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(parts) != 3 {
			continue
		}
		mount := "sys/fs/cgroup"
		switch {
		case parts[0] == "0": // Version 2 has one hierarchy for all controllers.
		case slices.Contains(strings.Split(parts[1], ","), "cpu"):
			mount = path.Join(mount, "cpu")
		default:
			continue
		}
		for _, folder := range []string{path.Join(mount, parts[2]), mount} {
			file := path.Join(folder, "cpu.stat")
			if now, ok := throttledTime(root, file); ok {
				return file, now
			}
		}
	}
	return "", 0
}

// throttledTime reads the total throttled time from a cpu.stat file. It is in nanoseconds in cgroup
// v1, and in microseconds in v2.
func throttledTime(root fs.FS, file string) (time.Duration, bool) {
	content, err := fs.ReadFile(root, file)
	if err != nil {
		return 0, false
	}
	for line := range strings.Lines(string(content)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		n, err := strconv.ParseInt(value, 10, 64)
		switch {
		case err != nil:
		case key == "throttled_time":
			return time.Duration(n), true
		case key == "throttled_usec":
			return time.Duration(n) * time.Microsecond, true
		}
	}
	return 0, false
}
