package remedies_test

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/controllers/remedies"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
)

var rewrite = flag.Bool("rewrite", false, "write testdata/messages.golden instead of comparing with it")

// The golden file pins what users see of each code that its first line names. A new code therefore
// needs no entry.
func TestReasonsAndMessagesAreKept(t *testing.T) {
	t.Parallel()
	const path = "testdata/messages.golden"
	if *rewrite {
		all := slices.Concat(problem.HealthCodes(), problem.WarningCodes(), problem.NotPublishingCodes(), []problem.Code{problem.NotHeard, problem.NotAnnounced, "OfALaterVersion"})
		require.NoError(t, os.WriteFile(path, []byte(describe(slices.Compact(slices.Sorted(slices.Values(all))))), 0o644))
	}
	golden, err := os.ReadFile(path)
	require.NoError(t, err)
	firstLine, _, _ := strings.Cut(string(golden), "\n")
	var codes []problem.Code
	for code := range strings.FieldsSeq(firstLine) {
		codes = append(codes, problem.Code(code))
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

func describe(codes []problem.Code) string {
	var t transcript
	fmt.Fprintln(&t, strings.Trim(fmt.Sprint(codes), "[]"))
	describeLists(&t, codes)
	describeDependencies(&t, codes)
	describeNotPublishing(&t, codes)
	describeProvisioning(&t, codes)
	return t.String()
}

func describeLists(t *transcript, codes []problem.Code) {
	pinned := func(list []problem.Code) []problem.Code {
		return slices.DeleteFunc(list, func(code problem.Code) bool { return !slices.Contains(codes, code) })
	}
	t.section("order")
	t.add("health", fmt.Sprint(pinned(problem.HealthCodes())))
	t.add("not publishing", fmt.Sprint(pinned(problem.NotPublishingCodes())))
	t.section("warnings, most severe first")
	for _, code := range pinned(problem.WarningCodes()) {
		t.add(string(code), remedies.WarningsNote([]problem.Code{code}))
	}
	t.section("refusing topics")
	for _, code := range codes {
		t.add(string(code), remedies.RefusingTopics(&v1beta1.OutboxRelaySpec{}, []report.RefusingTopic{{Name: "orders", Code: code}}))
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

func describeDependencies(t *transcript, codes []problem.Code) {
	for _, dependency := range []problem.Dependency{problem.Database, problem.Schema, problem.Ownership, problem.Broker, problem.Registry, problem.Replay} {
		for _, code := range codes {
			if !dependency.Has(code) && code != "OfALaterVersion" {
				continue
			}
			row := dependency.Row(code)
			t.section("%s %s: reason %s, %s", dependency, code, row.Reason, row.Recovery)
			t.add("action", conditions.ReplayAction(row.Reason))
			for _, s := range sampleSpecs() {
				for _, details := range sampleDetails {
					t.add(fmt.Sprint(s.name, " ", details), remedies.Message(row, &s.spec, details))
				}
			}
		}
	}
}

func describeNotPublishing(t *transcript, codes []problem.Code) {
	spec := &sampleSpecs()[0].spec
	isExplained := func(p report.Publishing) bool {
		_, isKnown := remedies.CauseOf(p)
		return isKnown
	}
	add := func(p report.Publishing) {
		reason, message := remedies.NotPublishing(spec, p)
		t.add(fmt.Sprintf("%s %s %v", p.Dependency, p.Cause, p.Details), fmt.Sprintf("%s, explained %t, %s", reason, isExplained(p), message))
	}
	for _, symptom := range []problem.Code{problem.RowsHidden, problem.ShardWithoutOwner, problem.RowsNotServed, problem.TableUnusable} {
		t.section("not publishing: %s", symptom)
		add(report.Publishing{Code: symptom, Cause: problem.CauseUnknown})
		add(report.Publishing{Code: symptom, Cause: problem.IndexMissing})
		add(report.Publishing{Code: symptom, Cause: problem.ShardsLocked, Details: []string{"journal", "pid_7_role_admin"}})
		add(report.Publishing{Code: symptom, Cause: problem.TableOwnedBy, Dependency: "table", Details: []string{"0000002a"}})
	}
	for _, dependency := range []string{"database", "table", "broker", "registry"} {
		t.section("reasons for not publishing by %s", dependency)
		for _, code := range codes {
			if p := (report.Publishing{Code: problem.TableUnusable, Cause: code, Dependency: dependency}); isExplained(p) {
				reason, _ := remedies.NotPublishing(spec, p)
				t.add(string(code), reason)
			}
		}
	}
}

func describeProvisioning(t *transcript, codes []problem.Code) {
	for _, step := range []report.ProvisionStep{
		"", report.StepDatabase, report.StepOwner, report.StepSameDatabase, report.StepTable, report.StepBroker, report.StepTopic,
		report.StepReplicas,
	} {
		t.section("provisioning, step %q", step)
		for _, s := range sampleSpecs()[:2] {
			for _, code := range codes {
				for _, details := range [][]string{nil, {"crashes"}} {
					remedy := remedies.Provision(&s.spec, report.ProvisionFailure{Step: step, Code: code, Details: details})
					t.add(fmt.Sprint(s.name, " ", code, " ", details), fmt.Sprintf("%s, %s, %s", remedy.Reason, remedy.Recovery, remedy.Message))
				}
			}
		}
	}
}

var sampleDetails = [][]string{
	nil,
	{"uri"},
	{"username", "password"},
	{"ca"},
	{"certificate", "key"},
	{"clientSecret"},
	{"token"},
	{"tokenCA"},
	{"tokenEndpoint"},
	{"identity"},
	{"noSubjectAltName"},
	{"parameter_sslrootcert"},
	{"parameter_sslcert"},
	{"parameter_sslkey"},
	{"parameter_gssencmode"},
	{"parameter_pgbouncer"},
	{"parameter_password"},
	{"parameter_2"},
	{"crashes"},
	{"journal"},
	{"delete"},
	{"constraint"},
	{"sequence"},
	{"filter"},
	{"pid_7_role_admin"},
}

type sampleSpec struct {
	name string
	spec v1beta1.OutboxRelaySpec
}

// sampleSpecs reach every branch of the messages.
func sampleSpecs() []sampleSpec {
	secret := func(name, key string) *v1beta1.SecretSource {
		return &v1beta1.SecretSource{SecretKeyRef: v1beta1.KeyReference{Name: name, Key: key}}
	}
	ca := &v1beta1.CertificateSource{ConfigMapKeyRef: &v1beta1.KeyReference{Name: "ca", Key: "root.pem"}}
	client := &v1beta1.ClientCertificateSource{SecretRef: v1beta1.ClientCertificateReference{Name: "client"}}
	sample := func(name string, change func(*v1beta1.OutboxRelaySpec)) sampleSpec {
		spec := v1beta1.OutboxRelaySpec{Topic: "orders"}
		spec.Database.URIFrom, spec.Kafka.BootstrapServers, spec.Mapping.Preset = *secret("db", "uri"), []string{"kafka:9092"}, v1beta1.PresetQueue
		change(&spec)
		return sampleSpec{name, spec}
	}
	return []sampleSpec{
		sample("plain", func(*v1beta1.OutboxRelaySpec) {}),
		sample("owner", func(s *v1beta1.OutboxRelaySpec) {
			s.Provision.Table = &v1beta1.ProvisionTable{OwnerURIFrom: secret("owner", "uri"), ExistingRows: "Skip"}
		}),
		sample("rows", func(s *v1beta1.OutboxRelaySpec) {
			s.Mapping.Preset, s.Topic, s.Database.TLS.Mode = v1beta1.PresetRelayfleet, "", v1beta1.TLSDisable
			s.Kafka.BootstrapServers = []string{"a:1", "b:1", "c:1", "d:1"}
		}),
		sample("tls", func(s *v1beta1.OutboxRelaySpec) {
			s.Ordering.Mode = v1beta1.OrderingNone
			s.Database.TLS = v1beta1.DatabaseTLS{Mode: v1beta1.TLSRequire, CAFrom: ca, ClientCertificateFrom: client}
			s.Kafka.TLS = &v1beta1.KafkaTLS{CAFrom: ca, ClientCertificateFrom: client}
		}),
		sample("passwords", func(s *v1beta1.OutboxRelaySpec) {
			s.Database = v1beta1.Database{Host: "db", UsernameFrom: secret("db", "user"), PasswordFrom: secret("db", "password")}
			s.Kafka.Authentication = &v1beta1.KafkaAuthentication{UsernameFrom: secret("kafka", "user"), PasswordFrom: secret("kafka", "password")}
		}),
		sample("oauth", func(s *v1beta1.OutboxRelaySpec) {
			s.Kafka.Authentication = &v1beta1.KafkaAuthentication{OAuth: &v1beta1.OAuth{ClientSecretFrom: *secret("oauth", "secret"), CAFrom: ca}}
		}),
		sample("token", func(s *v1beta1.OutboxRelaySpec) {
			s.Kafka.Authentication = &v1beta1.KafkaAuthentication{TokenFrom: secret("kafka", "token")}
		}),
		sample("iam", func(s *v1beta1.OutboxRelaySpec) {
			s.Database.Identity, s.Kafka.Authentication = &v1beta1.Identity{}, &v1beta1.KafkaAuthentication{Identity: &v1beta1.Identity{}}
		}),
		sample("azure", func(s *v1beta1.OutboxRelaySpec) {
			s.Database.Identity = &v1beta1.Identity{Azure: &v1beta1.AzureIdentity{}}
		}),
		sample("google", func(s *v1beta1.OutboxRelaySpec) {
			s.Database.Identity = &v1beta1.Identity{Google: &v1beta1.GoogleIdentity{}}
			s.Kafka.Authentication = &v1beta1.KafkaAuthentication{Identity: s.Database.Identity}
		}),
		sample("registry", func(s *v1beta1.OutboxRelaySpec) {
			s.SchemaRegistry = &v1beta1.SchemaRegistry{URL: "https://registry"}
			s.SchemaRegistry.TLS = &v1beta1.HTTPTLS{CAFrom: ca, ClientCertificateFrom: client}
			s.SchemaRegistry.Authentication = &v1beta1.HTTPAuthentication{TokenFrom: secret("registry", "token")}
		}),
		sample("pinned", func(s *v1beta1.OutboxRelaySpec) {
			s.SchemaRegistry = &v1beta1.SchemaRegistry{URL: "https://registry", Versions: map[string]int32{"orders-value": 3}}
		}),
	}
}
