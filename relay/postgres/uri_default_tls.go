package postgres

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/relayfleet/relayfleet/relay/problem"
)

// This file holds the one default in which a URL from the command line differs from psql. Without
// an sslmode, psql accepts any certificate and falls back to plain text, so whoever answers at the
// address can ask for the password. We use verify-full instead, except on the user's own machine.

// verifyRemoteHosts changes the driver's default to verify-full for each host that is not local.
// It works on the parsed hosts, because an sslmode in the URL would apply to all of them.
func verifyRemoteHosts(config *pgconn.Config) {
	first := &pgconn.FallbackConfig{Host: config.Host, Port: config.Port, TLSConfig: config.TLSConfig}
	var tries []*pgconn.FallbackConfig
	for _, try := range append([]*pgconn.FallbackConfig{first}, config.Fallbacks...) {
		switch {
		case isLocal(try):
			tries = append(tries, try)
		case try.TLSConfig != nil:
			try.TLSConfig.InsecureSkipVerify, try.TLSConfig.ServerName = false, try.Host
			tries = append(tries, try)
		}
	}
	if len(tries) == 0 { // The driver has found sslmode=disable, as in a service file that has just changed.
		return
	}
	config.Host, config.Port, config.TLSConfig, config.Fallbacks = tries[0].Host, tries[0].Port, tries[0].TLSConfig, tries[1:]
}

// isLocal says whether a host is a Unix socket, localhost or a loopback address. Other names are
// not looked up, because a later lookup could give another address.
func isLocal(host *pgconn.FallbackConfig) bool {
	network, _ := pgconn.NetworkAddress(host.Host, host.Port)
	return network == "unix" || strings.EqualFold(host.Host, "localhost") || net.ParseIP(host.Host).IsLoopback()
}

// explainDefaultTLS returns p, which Classify has made from err. If the default has refused the
// server, it replaces the advice about settings with the parameters that the URL needs.
func (c Config) explainDefaultTLS(p *problem.Problem, err error) *problem.Problem {
	if !c.URLDecidesTLS() || !is[*pgconn.ConnectError](err) || p.Code != problem.TLSFailed {
		return p
	}
	uri, _ := c.loadURI() // Open has checked the URL.
	effective := tlsParametersOf(uri)
	if effective["sslmode"] != "" {
		return p
	}
	// With any CA, sslmode=require still verifies the server, and the system's CAs also override
	// sslmode=disable. An empty sslrootcert sets a CA aside, wherever it comes from.
	unverified, unencrypted := "the parameter sslmode=require", "the parameter sslmode=disable"
	if effective["sslrootcert"] != "" {
		unverified = "the parameters sslmode=require&sslrootcert= (with an empty value)"
	}
	if effective["sslrootcert"] == "system" {
		unencrypted = "the parameters sslmode=disable&sslrootcert= (with an empty value)"
	}
	orUnverified := ", or add " + unverified + " to the end of the URL to encrypt without verifying the server"
	var advice string
	switch {
	case slices.Contains(p.Details, problem.DetailNoTLS):
		advice = "the database does not offer TLS: turn on ssl in the server, " +
			"or add " + unencrypted + " to the end of the URL if you trust the network"
	case slices.Contains(p.Details, problem.DetailOtherHost), slices.Contains(p.Details, problem.DetailNoSubjectAltName):
		advice = "the database's certificate does not cover the URL's host: connect by a name that it has, " +
			"or add the parameters sslmode=verify-ca&sslrootcert=FILE to the URL, with the file of your own CA" + orUnverified
	case slices.Contains(p.Details, problem.DetailServerExpired):
		advice = "the database's certificate or its CA has expired, or is not yet valid: renew it" + orUnverified
	case is[*tls.CertificateVerificationError](err):
		advice = "the database's certificate is not trusted: " +
			"add the parameter sslrootcert=FILE to the URL, with the file of its CA" + orUnverified
	default:
		return p
	}
	withoutAdvice := cmp.Or(errors.Unwrap(p.Err), p.Err)
	return &problem.Problem{
		Code: p.Code, Details: p.Details,
		Err: fmt.Errorf("%w (the URL has no sslmode, so verify-full applies, but %s)", withoutAdvice, advice),
	}
}
