package outbox_test

import (
	"io"
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/impostor"
)

const (
	// sslRequest is the first message of a client that wants TLS.
	sslRequest = "\x00\x00\x00\x08\x04\xd2\x16\x2f"
	// readablePassword is a server's wish for the password itself.
	readablePassword = "R\x00\x00\x00\x08\x00\x00\x00\x03"
)

// reply answers the first message, and goes on.
func reply(answer string, next func(net.Conn)) func(net.Conn) {
	return func(conn net.Conn) {
		if _, err := io.ReadFull(conn, make([]byte, len(sslRequest))); err == nil {
			_, _ = io.WriteString(conn, answer)
			next(conn)
		}
	}
}

// A server that does not prove who it is, or wants no TLS, is told nothing: not even
// who wants to log in. As soon as the right one answers the same DB works.
func TestImpostorsAreToldNothing(t *testing.T) {
	d := database.New(t)
	way := impostor.New(t)
	d.WriteURI(t, strings.Replace(d.URI(d.Role), database.Server.Address(), way.Address(), 1))
	ca, err := database.Server.Authority()
	require.NoError(t, err)
	plain := map[string]func(net.Conn){
		"no TLS":                              reply("N", impostor.Listen),
		"an error instead of an answer":       reply("E", impostor.Listen),
		"TLS, and plain text in front of it":  reply("S"+readablePassword, impostor.Listen),
		"no TLS, and the wish for a password": reply("N"+readablePassword, impostor.Listen),
	}
	refuse := func(name string, config outbox.Config, answer func(net.Conn)) {
		t.Run(name, func(t *testing.T) {
			db := database.Open(t, config)
			way.Answer(answer)
			requireCode(t, outbox.TLSFailed, db.Pool().Ping(t.Context()))
			requireCode(t, outbox.TLSFailed, db.Refresh(t.Context()))
			require.NotContains(t, way.Heard(), d.Role)
			require.NotContains(t, way.Heard(), database.Server.Password(d.Role))
			way.Answer(impostor.Forward(database.Server.Address()))
			require.NoError(t, db.Pool().Ping(t.Context()))
		})
	}
	for name, settings := range impostor.Unacceptable(t, ca) {
		refuse(name, d.Config(), reply("S", func(conn net.Conn) { impostor.Encrypt(conn, settings) }))
	}
	anybody := d.Config()
	anybody.TLSMode, anybody.CAFile = outbox.TLSRequire, ""
	for name, answer := range plain {
		refuse(name, anybody, answer)
	}
}

// Without TLS the password is proven, never said.
func TestAReadablePasswordIsNotSent(t *testing.T) {
	d := database.New(t)
	way := impostor.New(t)
	way.Answer(func(conn net.Conn) {
		_, _ = conn.Read(make([]byte, 1<<10))
		_, _ = io.WriteString(conn, readablePassword)
		_, _ = conn.Read(make([]byte, 1<<10))
	})
	uri := strings.Replace(d.URI(d.Role), database.Server.Address(), way.Address(), 1)
	d.WriteURI(t, uri)
	config := d.Config()
	config.TLSMode = outbox.TLSDisable
	requireCode(t, outbox.TLSTooWeak, database.Open(t, config).Pool().Ping(t.Context()))
	require.Contains(t, way.Heard(), d.Role)
	require.NotContains(t, way.Heard(), database.Server.Password(d.Role))

	d.WriteURI(t, uri+"?require_auth=password")
	requireCode(t, outbox.Unreachable, database.Open(t, config).Pool().Ping(t.Context()))
	require.Contains(t, way.Heard(), database.Server.Password(d.Role), "who asks for it gets it")
}
