package pgserver

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// Connect opens a connection as the superuser.
func (s *Server) Connect(ctx context.Context, database string) (*pgx.Conn, error) {
	return pgx.Connect(ctx, s.URL(database, superuser))
}

// Ping tells whether the server accepts a new connection and answers a query.
func (s *Server) Ping(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	conn, err := s.Connect(ctx, superuser)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	return conn.Ping(ctx)
}

// CreateRole makes a role that can log in, with a random password that URL then knows. One that was
// made before is kept.
func (s *Server) CreateRole(ctx context.Context, name string) error {
	if s.Password(name) != "" {
		return nil
	}
	if err := s.setPassword(ctx, "CREATE", name); err != nil {
		return fmt.Errorf("create role %s: %w", name, err)
	}
	return nil
}

// AllowCreateRole lets a role create other roles.
func (s *Server) AllowCreateRole(ctx context.Context, role string) error {
	if err := s.execute(ctx, "ALTER ROLE "+quote(role)+" CREATEROLE"); err != nil {
		return fmt.Errorf("let role %s create roles: %w", role, err)
	}
	return nil
}

// ChangePassword gives a role another random password, which URL then knows.
func (s *Server) ChangePassword(ctx context.Context, role string) error {
	if err := s.setPassword(ctx, "ALTER", role); err != nil {
		return fmt.Errorf("change the password of role %s: %w", role, err)
	}
	return nil
}

func (s *Server) setPassword(ctx context.Context, verb, role string) error {
	password := rand.Text()
	// The statements take no parameters; the password is letters and digits.
	if err := s.execute(ctx, verb+" ROLE "+quote(role)+" LOGIN PASSWORD '"+password+"'"); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.state.Passwords[role] = password
	return s.instance.SaveState(s.state)
}

// CreateDatabase makes a database that owner owns; one that exists is kept.
func (s *Server) CreateDatabase(ctx context.Context, name, owner string) error {
	err := s.execute(ctx, "CREATE DATABASE "+quote(name)+" OWNER "+quote(owner)+" STRATEGY file_copy")
	var refused *pgconn.PgError
	const duplicateDatabase = "42P04"
	if errors.As(err, &refused) && refused.Code == duplicateDatabase {
		return nil
	}
	if err != nil {
		return fmt.Errorf("create database %s: %w", name, err)
	}
	return nil
}

// DropDatabase removes a database, if it exists, and ends its sessions.
func (s *Server) DropDatabase(ctx context.Context, name string) error {
	if err := s.execute(ctx, "DROP DATABASE IF EXISTS "+quote(name)+" WITH (FORCE)"); err != nil {
		return fmt.Errorf("drop database %s: %w", name, err)
	}
	return nil
}

// execute runs a statement as the superuser.
func (s *Server) execute(ctx context.Context, statement string) error {
	conn, err := s.takeConnection(ctx)
	if err != nil {
		return err
	}
	defer s.keepConnection(ctx, conn)
	_, err = conn.Exec(ctx, statement)
	return err
}

// takeConnection returns the idle connection if it still works, and a new one otherwise. Nearly
// every test creates a role and a database and drops the database, and three new connections would
// cost half as much again as those statements.
func (s *Server) takeConnection(ctx context.Context) (*pgx.Conn, error) {
	if conn := s.idle.Swap(nil); conn != nil {
		if conn.Ping(ctx) == nil {
			return conn, nil
		}
		_ = conn.Close(ctx)
	}
	return s.Connect(ctx, superuser)
}

// keepConnection makes conn the idle connection, and closes the previous one. conn may be nil.
func (s *Server) keepConnection(ctx context.Context, conn *pgx.Conn) {
	if previous := s.idle.Swap(conn); previous != nil {
		_ = previous.Close(ctx)
	}
}

func quote(name string) string { return pgx.Identifier{name}.Sanitize() }
