package service

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"sync"

	"golang.org/x/sys/unix"
)

// given are the ports that this process has got. Others see them as locked bytes of a file, one for each port,
// until the process ends.
var given struct {
	sync.Mutex
	ports map[int]bool
	file  *os.File
}

// FreePorts finds count consecutive ports on loopback that nobody listens on, and that no other call gives away while
// this process lives: a service may take its time before it listens, and may be down for a moment. They lie below the
// range from which the kernel takes the ports of outgoing connections.
func FreePorts(count int) (int, error) {
	const first, last = 20000, 32000
	given.Lock()
	defer given.Unlock()
	if err := openGiven(); err != nil {
		return 0, fmt.Errorf("note which ports are taken: %w", err)
	}
	for range 200 {
		port := first + rand.IntN(last-first-count)
		taken, err := take(port, count)
		if err != nil {
			return 0, fmt.Errorf("note that port %d is taken: %w", port, err)
		}
		if taken && CheckPorts(port, count) == nil {
			return port, nil
		}
	}
	return 0, fmt.Errorf("no %d free ports in a row between %d and %d", count, first, last)
}

func openGiven() error {
	if given.file != nil {
		return nil
	}
	cache, err := CacheDir()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(cache, 0o755); err != nil {
		return err
	}
	given.ports = map[int]bool{}
	given.file, err = os.OpenFile(filepath.Join(cache, "ports"), os.O_RDWR|os.O_CREATE, 0o600)
	return err
}

// take is false where one of the ports belongs to somebody.
func take(first, count int) (bool, error) {
	for port := first; port < first+count; port++ {
		if given.ports[port] {
			return false, nil
		}
	}
	lock := unix.Flock_t{Type: unix.F_WRLCK, Start: int64(first), Len: int64(count)}
	err := unix.FcntlFlock(given.file.Fd(), unix.F_OFD_SETLK, &lock)
	if errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EACCES) {
		return false, nil
	}
	for port := first; port < first+count && err == nil; port++ {
		given.ports[port] = true
	}
	return err == nil, err
}

// CheckPorts fails if a program listens on one of count ports in a row on loopback.
func CheckPorts(first, count int) error {
	for port := first; port < first+count; port++ {
		l, err := net.Listen("tcp", net.JoinHostPort(Loopback, strconv.Itoa(port)))
		if err != nil {
			return fmt.Errorf("port %d is not free: end the program that uses it, or choose another port: %w", port, err)
		}
		l.Close()
	}
	return nil
}
