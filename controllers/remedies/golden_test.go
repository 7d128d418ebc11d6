package remedies_test

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/remedies"
	"github.com/relayfleet/relayfleet/relay/report"
)

var rewrite = flag.Bool("rewrite", false, "write testdata/messages.golden instead of comparing with it")

// The golden file pins what users see of each code that its first line names. A new code therefore needs no entry.
func TestReasonsAndMessagesAreKept(t *testing.T) {
	t.Parallel()
	const path = "testdata/messages.golden"
	if *rewrite {
		all := slices.Concat(report.Codes(), report.FindingCodes(), report.StallCodes(), []report.Code{report.NotHeard, report.NotAnnounced, "OfALaterVersion"})
		require.NoError(t, os.WriteFile(path, []byte(describe(slices.Compact(slices.Sorted(slices.Values(all))))), 0o644))
	}
	golden, err := os.ReadFile(path)
	require.NoError(t, err)
	firstLine, _, _ := strings.Cut(string(golden), "\n")
	var codes []report.Code
	for code := range strings.FieldsSeq(firstLine) {
		codes = append(codes, report.Code(code))
	}
	require.Equal(t, string(golden), describe(codes))
}

// transcript lists each distinct result once, with the first input that gives it.
type transcript struct {
	strings.Builder

	seen map[string]bool
}

func (t *transcript) section(format string, args ...any) {
	fmt.Fprintf(t, "\n# "+format+"\n", args...)
	t.seen = map[string]bool{}
}

func (t *transcript) add(input, result string) {
	if !t.seen[result] {
		t.seen[result] = true
		fmt.Fprintf(t, "%s: %s\n", input, result)
	}
}

func describe(codes []report.Code) string {
	var t transcript
	fmt.Fprintln(&t, strings.Trim(fmt.Sprint(codes), "[]"))
	describeLists(&t, codes)
	describeDependencies(&t, codes)
	describeStalls(&t, codes)
	describeProvisioning(&t, codes)
	return t.String()
}

func describeLists(t *transcript, codes []report.Code) {
	pinned := func(list []report.Code) []report.Code {
		return slices.DeleteFunc(list, func(code report.Code) bool { return !slices.Contains(codes, code) })
	}
	t.section("order")
	t.add("health", fmt.Sprint(pinned(report.Codes())))
	t.add("stalls", fmt.Sprint(pinned(report.StallCodes())))
	t.section("warnings, most severe first")
	for _, code := range pinned(report.FindingCodes()) {
		t.add(string(code), remedies.WarningsNote([]report.Code{code}))
	}
	t.section("refusing topics")
	for _, code := range codes {
		t.add(string(code), remedies.RefusingTopics([]report.RefusingTopic{{Name: "orders", Code: code}}))
	}
	t.section("actions of the reasons that are codes")
	for _, condition := range conditions.Catalog {
		for _, code := range codes {
			if i := slices.IndexFunc(condition.Reasons, func(r conditions.Reason) bool { return r.Name == string(code) }); i >= 0 {
				fmt.Fprintf(t, "%s=%s %s: %s\n", condition.Name, condition.Reasons[i].Status, code, conditions.Action(condition.Name, string(code)))
			}
		}
	}
}

var severities = map[remedies.Severity]string{remedies.Outage: "Outage", remedies.Misconfigured: "Misconfigured", remedies.NeedsUser: "NeedsUser"}

func describeDependencies(t *transcript, codes []report.Code) {
	for _, dependency := range []struct {
		name  string
		table remedies.Table
	}{
		{"database", remedies.Database}, {"schema", remedies.Schema}, {"table", remedies.Ownership},
		{"broker", remedies.Broker}, {"registry", remedies.Registry}, {"replay", remedies.Replay},
	} {
		for _, code := range codes {
			if _, known := dependency.table[code]; !known && code != "OfALaterVersion" {
				continue
			}
			remedy := dependency.table.For(code)
			t.section("%s %s: reason %s, %s", dependency.name, code, remedy.Reason, severities[remedy.Severity])
			t.add("action", conditions.ReplayAction(remedy.Reason))
			for _, s := range sampleSpecs() {
				for _, details := range sampleDetails {
					t.add(fmt.Sprint(s.name, " ", details), remedy.Message(&s.spec, details))
				}
			}
		}
	}
}

func describeStalls(t *transcript, codes []report.Code) {
	spec := &sampleSpecs()[0].spec
	add := func(p report.Publishing) {
		reason, message := remedies.Stall(spec, p)
		t.add(fmt.Sprintf("%s %s %v", p.Dependency, p.Cause, p.Details), fmt.Sprintf("%s, explained %t, %s", reason, remedies.ExplainsStall(p), message))
	}
	for _, symptom := range []report.Code{report.RowsHidden, report.ShardWithoutOwner, report.RowsNotServed, report.TableUnusable} {
		t.section("stall %s", symptom)
		add(report.Publishing{Code: symptom, Cause: report.CauseUnknown})
		add(report.Publishing{Code: symptom, Cause: report.IndexMissing})
		add(report.Publishing{Code: symptom, Cause: report.ShardsLocked, Details: []string{"journal", "pid_7_role_admin"}})
		add(report.Publishing{Code: symptom, Cause: report.TableOwnedBy, Dependency: "table", Details: []string{"0000002a"}})
	}
	for _, dependency := range []string{"database", "table", "broker", "registry"} {
		t.section("reasons of stalls by %s", dependency)
		for _, code := range codes {
			if p := (report.Publishing{Code: report.TableUnusable, Cause: code, Dependency: dependency}); remedies.ExplainsStall(p) {
				reason, _ := remedies.Stall(spec, p)
				t.add(string(code), reason)
			}
		}
	}
}

func describeProvisioning(t *transcript, codes []report.Code) {
	for _, step := range []report.ProvisionStep{
		"", report.StepDatabase, report.StepOwner, report.StepSameDatabase, report.StepTable, report.StepBroker, report.StepTopic,
	} {
		t.section("provisioning, step %q", step)
		for _, s := range sampleSpecs()[:2] {
			for _, code := range codes {
				for _, details := range [][]string{nil, {"crashes"}} {
					remedy := remedies.Provision(&s.spec, report.ProvisionFailure{Step: step, Code: code, Details: details})
					t.add(fmt.Sprint(s.name, " ", code, " ", details), fmt.Sprintf("%s, %s, %s", remedy.Reason, severities[remedy.Severity], remedy.Message(&s.spec, details)))
				}
			}
		}
	}
}

var sampleDetails = [][]string{
	nil, {"uri"}, {"username", "password"}, {"ca"}, {"certificate", "key"}, {"clientSecret"}, {"token"}, {"tokenCA"}, {"tokenEndpoint"}, {"identity"},
	{"noSubjectAltName"}, {"parameter_sslrootcert"}, {"parameter_sslcert"}, {"parameter_sslkey"}, {"parameter_gssencmode"}, {"parameter_pgbouncer"},
	{"parameter_password"}, {"parameter_2"}, {"crashes"}, {"journal"}, {"delete"}, {"constraint"}, {"sequence"}, {"filter"}, {"pid_7_role_admin"},
}

type sampleSpec struct {
	name string
	spec v1alpha1.OutboxRelaySpec
}

// sampleSpecs reach every branch of the messages.
func sampleSpecs() []sampleSpec {
	secret := func(name, key string) *v1alpha1.SecretSource {
		return &v1alpha1.SecretSource{SecretKeyRef: v1alpha1.KeyReference{Name: name, Key: key}}
	}
	ca := &v1alpha1.CertificateSource{ConfigMapKeyRef: &v1alpha1.KeyReference{Name: "ca", Key: "root.pem"}}
	client := &v1alpha1.ClientCertificateSource{SecretRef: v1alpha1.ClientCertificateReference{Name: "client"}}
	sample := func(name string, change func(*v1alpha1.OutboxRelaySpec)) sampleSpec {
		spec := v1alpha1.OutboxRelaySpec{Topic: "orders"}
		spec.Database.URIFrom, spec.Kafka.BootstrapServers, spec.Mapping.Preset = *secret("db", "uri"), []string{"kafka:9092"}, v1alpha1.PresetQueue
		change(&spec)
		return sampleSpec{name, spec}
	}
	return []sampleSpec{
		sample("plain", func(*v1alpha1.OutboxRelaySpec) {}),
		sample("owner", func(s *v1alpha1.OutboxRelaySpec) {
			s.Provision.Table = &v1alpha1.ProvisionTable{OwnerURIFrom: secret("owner", "uri"), ExistingRows: "Skip"}
		}),
		sample("rows", func(s *v1alpha1.OutboxRelaySpec) {
			s.Mapping.Preset, s.Topic, s.Database.TLS.Mode = v1alpha1.PresetRelayfleet, "", v1alpha1.TLSDisable
			s.Kafka.BootstrapServers = []string{"a:1", "b:1", "c:1", "d:1"}
		}),
		sample("tls", func(s *v1alpha1.OutboxRelaySpec) {
			s.Ordering.Mode = v1alpha1.OrderingNone
			s.Database.TLS = v1alpha1.DatabaseTLS{Mode: v1alpha1.TLSRequire, CAFrom: ca, ClientCertificateFrom: client}
			s.Kafka.TLS = &v1alpha1.KafkaTLS{CAFrom: ca, ClientCertificateFrom: client}
		}),
		sample("passwords", func(s *v1alpha1.OutboxRelaySpec) {
			s.Database = v1alpha1.Database{Host: "db", UsernameFrom: secret("db", "user"), PasswordFrom: secret("db", "password")}
			s.Kafka.Authentication = &v1alpha1.KafkaAuthentication{UsernameFrom: secret("kafka", "user"), PasswordFrom: secret("kafka", "password")}
		}),
		sample("oauth", func(s *v1alpha1.OutboxRelaySpec) {
			s.Kafka.Authentication = &v1alpha1.KafkaAuthentication{OAuth: &v1alpha1.OAuth{ClientSecretFrom: *secret("oauth", "secret"), CAFrom: ca}}
		}),
		sample("token", func(s *v1alpha1.OutboxRelaySpec) {
			s.Kafka.Authentication = &v1alpha1.KafkaAuthentication{TokenFrom: secret("kafka", "token")}
		}),
		sample("iam", func(s *v1alpha1.OutboxRelaySpec) {
			s.Database.Identity, s.Kafka.Authentication = &v1alpha1.Identity{}, &v1alpha1.KafkaAuthentication{Identity: &v1alpha1.Identity{}}
		}),
		sample("registry", func(s *v1alpha1.OutboxRelaySpec) {
			s.SchemaRegistry = &v1alpha1.SchemaRegistry{URL: "https://registry"}
			s.SchemaRegistry.TLS = &v1alpha1.HTTPTLS{CAFrom: ca, ClientCertificateFrom: client}
			s.SchemaRegistry.Authentication = &v1alpha1.HTTPAuthentication{TokenFrom: secret("registry", "token")}
		}),
		sample("pinned", func(s *v1alpha1.OutboxRelaySpec) {
			s.SchemaRegistry = &v1alpha1.SchemaRegistry{URL: "https://registry", Versions: map[string]int32{"orders-value": 3}}
		}),
	}
}
