package postgres

import (
	"cmp"
	"errors"
	"log/slog"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/secret"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Config is the user's database settings plus the limits that the calling command chooses.
type Config struct {
	settings.Database

	// ApplicationName appears in pg_stat_activity.
	ApplicationName string
	MaxConnections  int32
	// StatementTimeout and LockTimeout are set on the server, so that it gives up before the relay
	// does.
	StatementTimeout, LockTimeout time.Duration
	// Lease, if set, limits how long the server keeps a transaction whose client has gone silent; see
	// transactionTimeout in session.go.
	Lease time.Duration
	// HasOwnershipSession marks the connections as those of a relay, so that other relays can end a
	// transaction that hangs on one of them. A command leaves it false; see connectionLock.
	HasOwnershipSession bool
	// MaxAnswerBytes limits one query result. Its default exceeds the default request limit of a Kafka
	// broker.
	MaxAnswerBytes int
	// ByShard says that relays claim by shard. It only selects the advice in errors about a pooler
	// in transaction mode, which such relays cannot use.
	ByShard bool
	// Log receives messages about connection attempts that time out or are refused. It defaults to
	// slog.Default().
	Log *slog.Logger

	// distance is the measured round-trip time to the database, shared by the connections of one
	// DB.
	distance *distance
	// cloud provides the login tokens of a cloud identity. It is nil unless Identity is set.
	cloud *secret.Identity
	// relayID is a random number that identifies this relay's connections in pg_locks; see
	// connectionLock.
	relayID int32
	// pooler is what is known about the pooler behind one URI. It is nil in DB.config:
	// reloadCredentials sets it in the copy from which the connections to that URI are made.
	pooler *pooler
}

// connectTimeout limits the attempt to connect to one address of a host.
const connectTimeout = 5 * time.Second

func (c Config) withDefaults() Config {
	c.Database = c.WithDefaults()
	c.ApplicationName = cmp.Or(c.ApplicationName, "relayfleet")
	c.Log = cmp.Or(c.Log, slog.Default())
	c.MaxConnections = cmp.Or(c.MaxConnections, 8)
	c.StatementTimeout = cmp.Or(c.StatementTimeout, 5*time.Second)
	c.LockTimeout = cmp.Or(c.LockTimeout, 2*time.Second)
	c.MaxAnswerBytes = cmp.Or(c.MaxAnswerBytes, 128<<20)
	c.distance, c.cloud = &distance{}, secret.NewIdentity(c.Identity, secret.ForDatabase)
	c.relayID = rand.Int32() //nolint:gosec // It must be unique, not secret.
	return c
}

func (c Config) validate() error {
	if c.MaxConnections < 1 || min(c.StatementTimeout, c.LockTimeout) < time.Millisecond {
		return errors.New("the pool size and the timeouts must be positive")
	}
	return c.Validate()
}

// strengths orders the TLS modes from weakest to strongest.
var strengths = []settings.TLSMode{settings.TLSDisable, settings.TLSRequire, settings.TLSVerifyCA, settings.TLSVerifyFull}

func strength(mode settings.TLSMode) int { return slices.Index(strengths, mode) }
