package problem

import "slices"

// The details that name the step at which a request to the schema registry or the collector has
// failed.
const (
	DetailHTTPLookup      = "httpLookup"
	DetailHTTPConnect     = "httpConnect"
	DetailHTTPWithoutTLS  = "httpWithoutTLS"
	DetailHTTPUnknownCA   = "httpUnknownCA"
	DetailHTTPOtherHost   = "httpOtherHost"
	DetailHTTPCertificate = "httpCertificate"
	DetailNotHTTP         = "notHTTP"
)

// httpNetworkVariants returns the messages for a server that gives no HTTP response. section is the
// path of its settings, such as spec.schemaRegistry.
func httpNetworkVariants(server, section string) []Variant {
	return []Variant{
		{DetailHTTPLookup, "the DNS lookup of " + server + " fails: its host is set in " + section + ".url"},
		{DetailHTTPConnect, server + " does not answer at the TCP step: " +
			"it is down, or not reachable at the address in " + section + ".url"},
		{DetailNotHTTP, server + " accepts connections, but its response is not HTTP/1: check the scheme and port in " + section + ".url"},
	}
}

// httpTLSVariants returns the messages for a TLS handshake that either side has aborted.
func httpTLSVariants(server, section string) []Variant {
	certificate := "the TLS certificate of " + server
	return append(alertVariants(server, section),
		Variant{DetailHTTPWithoutTLS, server + " does not answer with TLS: check the scheme and port in " + section + ".url"},
		Variant{DetailHTTPUnknownCA, certificate + " is not signed by a CA that the relays trust: " +
			"set its CA in " + section + ".tls.caFrom"},
		Variant{DetailHTTPOtherHost, certificate + " does not name the host in " + section + ".url: use one that it names, or reissue it"},
		Variant{DetailHTTPCertificate, certificate + " is not valid, and has to be replaced on the server: the relays' logs say why"},
	)
}

// collectorVariants returns the messages for file, network and TLS errors of the collector, which
// all share the code CollectorFailed.
func collectorVariants() []Variant {
	const server, section = "the collector", "spec.tracing.collector"
	all := slices.Concat(fileVariants("{collectorObjects}"), httpNetworkVariants(server, section), httpTLSVariants(server, section))
	return withEnding(all, "; spans are not exported, although events are still published")
}

// withEnding adds the same text to each message.
func withEnding(variants []Variant, ending string) []Variant {
	for i := range variants {
		variants[i].Message += ending
	}
	return variants
}
