package settings

import (
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

const maxPinnedSubjects = 50

// These patterns are the same as in the CRD.
var (
	httpAddress    = regexp.MustCompile(`^https?://[^/@#?, ]+(/[^#?, ]*)?$`)
	headerName     = regexp.MustCompile(`^[-A-Za-z0-9_.]{1,100}$`)
	reservedHeader = regexp.MustCompile(`^(?i:accept|connection|content-.*|host|transfer-encoding)$`)
	headerValue    = regexp.MustCompile(`^[ -~]{0,1000}$`)
	eventSource    = regexp.MustCompile(`^([a-zA-Z][a-zA-Z0-9+.-]*:|[-a-zA-Z0-9._~!$&()*+,;=@]*(/|$))` +
		`([-a-zA-Z0-9._~!$&()*+,;=@:/?#]|%[0-9a-fA-F]{2})*$`)
)

func (p *problems) records(s Settings) {
	if s.SchemaRegistry != nil {
		p.schemaRegistry(*s.SchemaRegistry)
		needsPin := s.SchemaRegistry.AvroInput == AvroFromBinary
		p.check(!needsPin || len(s.SchemaRegistry.Versions) > 0, "schemaRegistry.versions",
			"is required with avroInput Binary: "+
				"encoded Avro does not say which version wrote it, so pin the version that the application writes")
	}
	if c := s.CloudEvents; c != nil {
		p.check(c.Source != "" && eventSource.MatchString(c.Source), "cloudEvents.source",
			"must be a URI or a relative reference, such as /shop/orders, with %%20 for a space")
		p.valueSource("cloudEvents.typeFrom", c.TypeFrom)
	}
	if t := s.Tracing; t != nil {
		p.check(*t != Tracing{}, "tracing", "write contextColumn, collector or both")
		p.name("tracing.contextColumn", t.ContextColumn)
		if t.Collector != nil {
			p.httpService("tracing.collector", t.Collector.URL, t.Collector.TLS, t.Collector.Authentication, t.Collector.Headers)
		}
	}
}

func (p *problems) schemaRegistry(r SchemaRegistry) {
	const path = "schemaRegistry"
	p.httpService(path, r.URL, r.TLS, r.Authentication, r.Headers)
	oneOf(p, path+".subjectStrategy", r.SubjectStrategy, SubjectByTopic, SubjectByRecord, SubjectByTopicRecord)
	oneOf(p, path+".avroInput", r.AvroInput, AvroFromJSON, AvroFromBinary)
	if r.RecordNameFrom != nil {
		p.valueSource(path+".recordNameFrom", *r.RecordNameFrom)
	} else {
		p.check(r.SubjectStrategy != SubjectByRecord && r.SubjectStrategy != SubjectByTopicRecord, path+".recordNameFrom",
			"is required with subjectStrategy %s", r.SubjectStrategy)
	}
	p.check(len(r.Versions) <= maxPinnedSubjects, path+".versions", "must have at most %d entries", maxPinnedSubjects)
	for _, subject := range slices.Sorted(maps.Keys(r.Versions)) {
		p.check(r.Versions[subject] >= 1, path+".versions", "the version of %q must be 1 or more; leave it out for the latest", subject)
	}
}

func (p *problems) valueSource(path string, v ValueSource) {
	set := slices.DeleteFunc([]string{v.Column, v.Header, v.Value}, func(text string) bool { return text == "" })
	p.check(len(set) == 1, path, "write exactly one of column, header and value")
	p.name(path+".column", v.Column)
}

// httpService checks the URL, TLS, login and headers of a registry or collector. Its errors never
// quote the URL, which may contain a password.
func (p *problems) httpService(path, address string, t *HTTPTLS, a *HTTPAuthentication, headers []HTTPHeader) {
	u, err := url.Parse(address)
	if err != nil || !httpAddress.MatchString(address) {
		p.check(false, path+".url", "must be one http or https address without user, query and fragment")
		return
	}
	if t != nil {
		p.check(u.Scheme == "https", path+".tls", "is not used with http: write an https url, or leave it out")
		p.certificate(path+".tls", TLS{CAFile: t.CAFile, CertificateFile: t.CertificateFile, PrivateKeyFile: t.PrivateKeyFile})
	}
	hasFile := func(h HTTPHeader) bool { return h.ValueFile != "" }
	isPrivate := u.Scheme == "https" || isLoopback(u.Hostname())
	p.check(isPrivate || !slices.ContainsFunc(headers, hasFile), path+".headers",
		"valueFile would send its secret in cleartext: write an https url")
	p.httpHeaders(path+".headers", headers)
	if a != nil {
		isLogin := func(h HTTPHeader) bool { return strings.EqualFold(h.Name, "Authorization") }
		p.check(!slices.ContainsFunc(headers, isLogin), path, "write either authentication or the header Authorization")
		p.check(isPrivate, path+".authentication", "would send its secret in cleartext: write an https url")
		p.httpAuthentication(path+".authentication", *a)
	}
}

// httpHeaders checks custom HTTP headers. Its errors quote neither names nor values, because a user
// may have put a secret into either.
func (p *problems) httpHeaders(path string, headers []HTTPHeader) {
	p.check(len(headers) <= MaxHTTPHeaders, path, "must have at most %d entries", MaxHTTPHeaders)
	for i, h := range headers {
		at := fmt.Sprintf("%s[%d]", path, i)
		p.check(headerName.MatchString(h.Name) && !reservedHeader.MatchString(h.Name), at+".name",
			"must have letters, digits, '-', '_' and '.', and be none of Accept, Connection, Content-*, Host and Transfer-Encoding")
		hasName := func(earlier HTTPHeader) bool { return strings.EqualFold(earlier.Name, h.Name) }
		p.check(!slices.ContainsFunc(headers[:i], hasName), at+".name", "is repeated")
		p.check((h.Value == "") != (h.ValueFile == ""), at, "write exactly one of value and valueFile")
		p.check(headerValue.MatchString(h.Value), at+".value", "must be at most 1000 characters of printable ASCII")
		p.fileName(at+".valueFile", h.ValueFile)
	}
}

func (p *problems) httpAuthentication(path string, a HTTPAuthentication) {
	hasOneUsername := (a.Username == "") != (a.UsernameFile == "")
	isBasic := a.TokenFile == "" && a.PasswordFile != "" && hasOneUsername
	isBearer := a.TokenFile != "" && a == HTTPAuthentication{TokenFile: a.TokenFile}
	p.check(isBasic || isBearer, path, "write either tokenFile, or passwordFile with one of username and usernameFile")
	p.fileName(path+".usernameFile", a.UsernameFile)
	p.fileName(path+".passwordFile", a.PasswordFile)
	p.fileName(path+".tokenFile", a.TokenFile)
}
