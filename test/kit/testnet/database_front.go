package testnet

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/stretchr/testify/require"
)

// databaseFront asks for a cleartext password in TLS. It passes each accepted client to a session
// of the real server at uri.
func databaseFront(t testing.TB, config *tls.Config, uri string, accept func(address, user, password string) bool) *FakeServer {
	t.Helper()
	upstream, err := pgconn.ParseConfig(uri)
	require.NoError(t, err)
	front := NewFakeServer(t)
	front.Handle(func(conn net.Conn) {
		first, err := pgproto3.NewBackend(conn, conn).ReceiveStartupMessage()
		if _, asksForTLS := first.(*pgproto3.SSLRequest); err != nil || !asksForTLS {
			return
		}
		_, _ = conn.Write([]byte("S"))
		client := tls.Server(conn, config)
		backend := pgproto3.NewBackend(client, client)
		parameters, password, ok := receiveLogin(backend)
		if !ok {
			return
		}
		if !accept(front.Address(), upstream.User, password) || parameters["user"] != upstream.User {
			backend.Send(&pgproto3.ErrorResponse{Severity: "FATAL", Code: "28P01", Message: "PAM authentication failed"})
			_ = backend.Flush()
			return
		}
		delete(parameters, "user")
		delete(parameters, "database")
		own := upstream.Copy()
		own.RuntimeParams = parameters
		joinSession(backend, client, own)
	})
	return front
}

func receiveLogin(backend *pgproto3.Backend) (parameters map[string]string, password string, ok bool) {
	message, _ := backend.ReceiveStartupMessage()
	startup, ok := message.(*pgproto3.StartupMessage)
	if !ok {
		return nil, "", false
	}
	backend.Send(&pgproto3.AuthenticationCleartextPassword{})
	_ = errors.Join(backend.Flush(), backend.SetAuthType(pgproto3.AuthTypeCleartextPassword)) // Receive fails too.
	message, _ = backend.Receive()
	given, ok := message.(*pgproto3.PasswordMessage)
	if !ok {
		return nil, "", false
	}
	return startup.Parameters, given.Password, true
}

func joinSession(backend *pgproto3.Backend, client net.Conn, upstream *pgconn.Config) {
	conn, err := pgconn.ConnectConfig(context.Background(), upstream)
	if err != nil {
		return
	}
	// After a slow write pgx reads in the background, and would swallow the first response.
	if err := conn.SyncConn(context.Background()); err != nil {
		return
	}
	session, err := conn.Hijack()
	if err != nil {
		return
	}
	backend.Send(&pgproto3.AuthenticationOk{})
	for name, value := range session.ParameterStatuses {
		backend.Send(&pgproto3.ParameterStatus{Name: name, Value: value})
	}
	backend.Send(&pgproto3.BackendKeyData{ProcessID: session.PID, SecretKey: session.SecretKey})
	backend.Send(&pgproto3.ReadyForQuery{TxStatus: session.TxStatus})
	_ = backend.Flush() // The pipe ends too.
	pipe(client, session.Conn)
}
