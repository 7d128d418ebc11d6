package testnet

import (
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// echoProxy returns a proxy for an echo server, and a connection that has been used.
func echoProxy(t *testing.T) (*Proxy, net.Conn) {
	t.Helper()
	server := NewFakeServer(t)
	server.Handle(func(conn net.Conn) { _, _ = io.Copy(conn, conn) })
	p, err := StartProxy()
	require.NoError(t, err)
	t.Cleanup(p.Close)
	require.NoError(t, p.SetUpstream(server.Address()))
	return p, connect(t, p)
}

func connect(t *testing.T, p *Proxy) net.Conn {
	t.Helper()
	conn, err := net.Dial("tcp", p.Address())
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	require.NoError(t, echo(conn, 10, longWait))
	return conn
}

const shortWait, longWait = 50 * time.Millisecond, 10 * time.Second

func echo(conn net.Conn, size int, wait time.Duration) error {
	if _, err := conn.Write(make([]byte, size)); err != nil {
		return err
	}
	return receive(conn, size, wait)
}

func receive(conn net.Conn, size int, wait time.Duration) error {
	_ = conn.SetReadDeadline(time.Now().Add(wait))
	_, err := io.ReadFull(conn, make([]byte, size))
	return err
}

func TestCutRefusesConnectionsUntilRestore(t *testing.T) {
	p, conn := echoProxy(t)
	p.Cut()
	require.ErrorIs(t, receive(conn, 1, longWait), io.EOF)
	_, err := net.Dial("tcp", p.Address())
	require.ErrorIs(t, err, syscall.ECONNREFUSED)
	require.NoError(t, p.Restore())
	connect(t, p)
}

func TestFrozenConnectionIsSilentThenClosed(t *testing.T) {
	p, conn := echoProxy(t)
	p.Freeze()
	require.ErrorIs(t, echo(conn, 1, shortWait), os.ErrDeadlineExceeded)
	require.NoError(t, p.Restore())
	err := receive(conn, 1, longWait)
	require.Error(t, err)
	require.NotErrorIs(t, err, os.ErrDeadlineExceeded)
	connect(t, p)
}

func TestResetSendsTCPReset(t *testing.T) {
	p, conn := echoProxy(t)
	p.Reset(time.Millisecond)
	require.ErrorIs(t, echo(conn, 1, longWait), syscall.ECONNRESET)
}

func TestCloseAfterBytesTruncatesResponse(t *testing.T) {
	p, conn := echoProxy(t)
	p.CloseAfterBytes(15)
	require.NoError(t, echo(conn, 10, longWait))
	require.ErrorIs(t, echo(conn, 10, longWait), io.ErrUnexpectedEOF)
}

func TestDelayAndBandwidthApplyInBothDirections(t *testing.T) {
	for name, slow := range map[string]func(*Proxy){
		"delay":     func(p *Proxy) { p.Delay(60*time.Millisecond, 10*time.Millisecond) },
		"bandwidth": func(p *Proxy) { p.LimitBandwidth(1000) },
	} {
		p, conn := echoProxy(t)
		slow(p)
		began := time.Now()
		require.NoError(t, echo(conn, 50, longWait), name)
		require.GreaterOrEqual(t, time.Since(began), 100*time.Millisecond, name)
	}
}

func TestRestoreDeliversDelayedBytes(t *testing.T) {
	p, conn := echoProxy(t)
	p.Delay(time.Hour, 0)
	require.ErrorIs(t, echo(conn, 10, shortWait), os.ErrDeadlineExceeded)
	require.NoError(t, p.Restore())
	require.NoError(t, receive(conn, 10, longWait))
}
