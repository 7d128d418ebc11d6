package postgres

import "github.com/jackc/pgx/v5/pgconn"

// SetLookup replaces the resolver. No connection may be in the making.
func (db *DB) SetLookup(lookUp pgconn.LookupFunc) { db.rotation.InUse().config.LookupFunc = lookUp }

var (
	DefaultPaths      = defaultPaths
	VerifyRemoteHosts = verifyRemoteHosts
)
