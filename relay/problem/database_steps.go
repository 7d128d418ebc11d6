package problem

// This file says which step of a connection to the database has failed, what was seen there, and
// which setting governs it. The relay's log, the commands and the operator's conditions all use
// these texts.

const (
	asInAnOutage = "as while the server is down, shuts down or fails over"
	stricterMode = "the stricter of spec.database.tls.mode and the URI's sslmode applies"
)

var notPostgreSQL = Variant{
	DetailNotPostgreSQL,
	"the server at the database's address answers, but not in PostgreSQL's protocol: correct the host or the port in {uri}",
}

var databaseNetworkSteps = []Variant{
	{DetailDNS, "the DNS lookup of the database's host name fails; that name comes from {uri}"},
	{DetailTCPRefused, "the TCP connection to the database is refused: nothing listens at that address, " + asInAnOutage +
		"; host and port come from {uri}"},
	{DetailTCPUnanswered, "the TCP connection to the database gets no answer, " + asInAnOutage +
		", or if the network drops it; host and port come from {uri}"},
	{DetailHandshake, "the database's address accepts a TCP connection, but hangs up or stays silent before the login is complete, " +
		"as does a proxy during a failover, or a service other than PostgreSQL; host and port come from {uri}"},
	{DetailNotAccepting, "the database answers that it takes no logins at the moment: it is shutting down, starting up or recovering"},
	{DetailTurnedAway, "the database or its pooler answers the login with an error, which the relays log; the login comes from {uri}"},
	notPostgreSQL,
}

// DatabaseOwnCAAdvice says how to accept a certificate that does not name the database's host.
const DatabaseOwnCAAdvice = "use spec.database.tls.mode VerifyCA and no sslmode stricter than verify-ca, " +
	"with your own CA in spec.database.tls.caFrom"

var databaseTLSSteps = []Variant{
	{DetailNoTLS, "the database answers that it does not offer TLS: turn on ssl in the server, or connect without TLS; " + stricterMode},
	{DetailUnknownCA, "the TLS handshake fails, because no trusted CA has signed the database's certificate: " +
		"provide its CA in spec.database.tls.caFrom; " + stricterMode},
	{DetailOtherHost, "the TLS handshake fails, because the database's certificate does not cover the host in {uri}: " +
		"connect by a name that it has, reissue it, or " + DatabaseOwnCAAdvice},
	{DetailServerExpired, "the TLS handshake fails, because the database's certificate or its CA has expired, " +
		"or is not yet valid by the client's clock: renew it"},
	notPostgreSQL,
}

var databaseLoginSteps = []Variant{
	{DetailHBA, "the login is refused, because pg_hba.conf does not admit this user to this database from the client's address: " +
		"add a line for them, or correct user and database in {uri}"},
	{DetailHBAWithoutTLS, "the login is refused, because pg_hba.conf does not admit this user, database and address without TLS: " +
		"turn on TLS in spec.database.tls.mode or the URI's sslmode, or add a line for them"},
	{DetailNoLogin, "the login is refused, because the role may not log in: run ALTER ROLE ... LOGIN, or correct the user in {uri}"},
}

var databaseServerSteps = []Variant{
	{DetailConnectionLimit, "the login is refused, because a connection limit is reached: " +
		"end other sessions, or raise max_connections or the CONNECTION LIMIT of the role or the database"},
	{DetailTooOld, "PostgreSQL is too old: it lacks idle_session_timeout, as versions up to 13 do; upgrade it to 15 or later"},
}
