package resources

import (
	"encoding/hex"
	"flag"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/settings"
)

var rewrite = flag.Bool("rewrite", false, "rewrite the golden files")

// relay returns a minimal OutboxRelay with change applied.
func relay(change func(*v1beta1.OutboxRelay)) *v1beta1.OutboxRelay {
	r := &v1beta1.OutboxRelay{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "shop", Name: "orders", UID: "6f1c2f0e-0000-4000-8000-000000000001",
			// These must not be copied to the children.
			Annotations: map[string]string{"example.com/team": "checkout"}, Labels: map[string]string{"team": "checkout"},
		},
		Spec: v1beta1.OutboxRelaySpec{
			Table: "outbox", Topic: "orders.events",
			Database: v1beta1.Database{URIFrom: v1beta1.SecretSource{
				SecretKeyRef: v1beta1.KeyReference{Name: "orders-db-app", Key: "uri"},
			}},
			Kafka: v1beta1.Kafka{BootstrapServers: []string{"kafka:9092"}},
		},
	}
	change(r)
	v1beta1.SetDefaults(&r.Spec)
	return r
}

// sample loads a spec from config/samples. Together, everything and everything-else set every
// field.
func sample(t *testing.T, name string) func(*v1beta1.OutboxRelay) {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("..", "..", "config", "samples", name+".yaml"))
	require.NoError(t, err)
	var read v1beta1.OutboxRelay
	require.NoError(t, yaml.UnmarshalStrict(data, &read))
	v1beta1.SetDefaults(&read.Spec)
	return func(r *v1beta1.OutboxRelay) { r.Spec = read.Spec }
}

func TestFleetObjectsMatchGoldenFiles(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*v1beta1.OutboxRelay){
		"minimal":         func(*v1beta1.OutboxRelay) {},
		"everything":      sample(t, "everything"),
		"everything-else": sample(t, "everything-else"),
		"debezium":        sample(t, "debezium"),
		"google":          withGoogle,
		"ca-from-configmap": func(r *v1beta1.OutboxRelay) {
			r.Spec.Database.TLS.CAFrom = &v1beta1.CertificateSource{
				ConfigMapKeyRef: &v1beta1.KeyReference{Name: "ca-bundle", Key: "root.pem"},
			}
		},
		"scram": func(r *v1beta1.OutboxRelay) {
			r.Spec.Kafka.TLS = &v1beta1.KafkaTLS{CAFrom: secretCertificate("shop-cluster-ca-cert", "ca.crt")}
			r.Spec.Kafka.Authentication = &v1beta1.KafkaAuthentication{
				Type: "SCRAM-SHA-512", Username: "orders", PasswordFrom: secretValue("orders", "password"),
			}
		},
		"mutual-tls": func(r *v1beta1.OutboxRelay) {
			r.Spec.Database.TLS.ClientCertificateFrom = clientCertificateIn("orders-db", "", "")
			r.Spec.Database.Pooling = v1beta1.PoolingTransaction
			r.Spec.Mapping.Preset, r.Spec.Ordering.Mode = v1beta1.PresetRelayfleet, v1beta1.OrderingNone
			r.Spec.Kafka.TLS = &v1beta1.KafkaTLS{ClientCertificateFrom: clientCertificateIn("orders", "user.crt", "user.key")}
		},
		"oauth": func(r *v1beta1.OutboxRelay) {
			r.Spec.Kafka.TLS = &v1beta1.KafkaTLS{Mode: "VerifyCA"}
			r.Spec.Kafka.Compression = "Zstd"
			r.Spec.Kafka.Authentication = &v1beta1.KafkaAuthentication{Type: "OAUTHBEARER", OAuth: &v1beta1.OAuth{
				TokenEndpoint: "https://login.example.com/token", ClientID: "orders", ClientSecretFrom: *secretValue("orders", "secret"),
				Scope: "kafka", Audience: "brokers", CAFrom: secretCertificate("login-ca", "ca.crt"),
			}}
		},
		"preset": func(r *v1beta1.OutboxRelay) {
			r.Spec.Topic = ""
			r.Spec.TopicFrom = &v1beta1.TopicFrom{Template: "events.{kind}"}
			r.Spec.MaxClaimSeconds, r.Spec.MaxBytesInFlight = 90, 8<<20
			r.Spec.Mapping = v1beta1.Mapping{
				Preset: v1beta1.PresetStatusCodes, Columns: v1beta1.Columns{Key: new("tenant"), ClaimToken: new("")},
				Statuses: v1beta1.Statuses{Failed: new("9")}, Headers: []v1beta1.HeaderColumn{{Name: "tenant", Column: "tenant"}, {Name: "source", Value: "shop"}},
				Filter: &v1beta1.Filter{Column: "listener", Values: []string{"kafka"}},
			}
			r.Spec.Ordering = v1beta1.Ordering{Mode: "Key", OnFailed: "Skip"}
			r.Spec.Retention = v1beta1.Retention{Policy: "Delete", SentSeconds: 3600, Statuses: []string{"4"}}
			r.Spec.WakeUp = v1beta1.WakeUp{Mode: "Notify", Channel: "orders"}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := relay(change)
			s, err := RenderSettings(r)
			require.NoError(t, err)
			_, err = settings.Parse(s.Content)
			require.NoError(t, err, "the relay must accept the rendered settings")
			fleet := Fleet{Replicas: 3, Image: "registry.example.com/relayfleet:v1", Settings: s.Name}
			golden(t, name, ServiceAccount(r), ConfigMap(r, s), Deployment(r, fleet), DisruptionBudget(r),
				NetworkPolicy(r, "relayfleet-system"), PodMonitor(r))
		})
	}
}

// replay is a sample of an OutboxReplay.
func replay(t *testing.T, name string) *v1beta1.OutboxReplay {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("..", "..", "config", "samples", "replays", name+".yaml"))
	require.NoError(t, err)
	var read v1beta1.OutboxReplay
	require.NoError(t, yaml.UnmarshalStrict(data, &read))
	read.UID, read.Generation = "6f1c2f0e-0000-4000-8000-000000000002", 2
	return &read
}

func TestReplayObjectsMatchGoldenFiles(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*v1beta1.OutboxRelay){
		"dry-run": func(*v1beta1.OutboxRelay) {}, "everything": sample(t, "everything"),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, wanted := relay(change), replay(t, name)
			r.Name = wanted.Spec.Relay.Name
			s, err := RenderReplay(r, wanted)
			require.NoError(t, err)
			read, request, err := settings.ParseReplay(s.Content)
			require.NoError(t, err, "the replay must accept the rendered settings")
			require.Equal(t, wanted.Spec.Execute, request.Execute)
			require.Equal(t, ReplayRequest(wanted), hex.EncodeToString(request.Request(read.Fleet)),
				"the operator and the replay must compute the same request hash")
			golden(t, "replay-"+name, ReplayConfigMap(r, wanted, s), ReplayJob(r, wanted, Fleet{Image: "registry.example.com/relayfleet:v1", Settings: s.Name}))
		})
	}
}

func secretCertificate(name, key string) *v1beta1.CertificateSource {
	return &v1beta1.CertificateSource{SecretKeyRef: &v1beta1.KeyReference{Name: name, Key: key}}
}

func secretValue(name, key string) *v1beta1.SecretSource {
	return &v1beta1.SecretSource{SecretKeyRef: v1beta1.KeyReference{Name: name, Key: key}}
}

func clientCertificateIn(name, certificate, key string) *v1beta1.ClientCertificateSource {
	return &v1beta1.ClientCertificateSource{
		SecretRef: v1beta1.ClientCertificateReference{Name: name, CertificateKey: certificate, PrivateKeyKey: key},
	}
}

func golden(t *testing.T, name string, objects ...any) {
	t.Helper()
	var parts []string
	for _, object := range objects {
		data, err := yaml.Marshal(object)
		require.NoError(t, err)
		parts = append(parts, string(data))
	}
	got := strings.Join(parts, "---\n")
	path := filepath.Join("testdata", name+".yaml")
	if *rewrite {
		require.NoError(t, os.WriteFile(path, []byte(got), 0o644))
	}
	want, err := os.ReadFile(path)
	require.NoError(t, err, "run with -rewrite to make it")
	require.Equal(t, string(want), got)
}

func TestRenderedSettingsParse(t *testing.T) {
	t.Parallel()
	s, err := RenderSettings(relay(sample(t, "everything")))
	require.NoError(t, err)
	read, err := settings.Parse(s.Content)
	require.NoError(t, err)
	require.Equal(t, settings.Table{Schema: "Payments", Name: "Outbox"}, read.Table)
	require.Equal(t, settings.TLSVerifyCA, read.Database.TLS.Mode)
	require.Zero(t, read.Retry.MaxAge())
	require.Equal(t, "6f1c2f0e-0000-4000-8000-000000000001", read.Fleet.UID)
	require.True(t, strings.HasSuffix(s.Name, read.Hash()))
}

// A spec field that is not rendered would be silently ignored.
func TestEverySettingComesFromASpec(t *testing.T) {
	t.Parallel()
	set := map[string]bool{}
	specs := []*v1beta1.OutboxRelay{relay(withAzure), relay(withGoogle)}
	for _, name := range []string{"everything", "everything-else", "everything-more", "cloudnativepg", "oauth", "msk", "schema-registry", "cloudevents-traces"} {
		specs = append(specs, relay(sample(t, name)))
	}
	for _, spec := range specs {
		s, err := RenderSettings(spec)
		require.NoError(t, err)
		var content map[string]any
		require.NoError(t, yaml.Unmarshal(s.Content, &content))
		addKeys(set, content, "")
	}
	for _, key := range keysOf(reflect.TypeFor[settings.Settings](), "") {
		// The user name is in the golden file scram, and Azure is refused for Kafka.
		if key != "kafka.authentication.username" && !strings.HasPrefix(key, "kafka.authentication.identity.azure") {
			require.True(t, set[key], key)
		}
	}
}

func addKeys(set map[string]bool, content map[string]any, prefix string) {
	for name, value := range content {
		set[prefix+name] = true
		list, _ := value.([]any)
		for _, item := range append(list, value) {
			if fields, ok := item.(map[string]any); ok {
				addKeys(set, fields, prefix+name+".")
			}
		}
	}
}

func keysOf(t reflect.Type, prefix string) (keys []string) {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return nil
	}
	for field := range t.Fields() {
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "" {
			keys = append(append(keys, prefix+name), keysOf(field.Type, prefix+name+".")...)
		}
	}
	return keys
}

func TestSettingsNameFollowsContent(t *testing.T) {
	t.Parallel()
	first, err := RenderSettings(relay(func(*v1beta1.OutboxRelay) {}))
	require.NoError(t, err)
	same, err := RenderSettings(relay(func(r *v1beta1.OutboxRelay) { r.Spec.Scaling.MaxReplicas = 20 }))
	require.NoError(t, err)
	other, err := RenderSettings(relay(func(r *v1beta1.OutboxRelay) { r.Spec.BatchSize = 10 }))
	require.NoError(t, err)
	require.Equal(t, first.Name, same.Name, "scaling must not change the settings")
	require.NotEqual(t, first.Name, other.Name)
}

func TestNoSecretReachesTheEnvironment(t *testing.T) {
	t.Parallel()
	d := Deployment(relay(sample(t, "everything")), Fleet{Replicas: 1, Image: "i", Settings: "s"})
	for _, env := range d.Spec.Template.Spec.Containers[0].Env {
		require.True(t, env.ValueFrom == nil || env.ValueFrom.SecretKeyRef == nil, *env.Name)
	}
	require.Empty(t, d.Spec.Template.Spec.Containers[0].EnvFrom)
}

// Kubernetes treats a zero limit as unlimited, but GOMEMLIMIT=0 would make Go collect constantly.
func TestZeroMemoryLimitOmitsGOMEMLIMIT(t *testing.T) {
	t.Parallel()
	for limit, want := range map[string]int{"0": 0, "100Mi": 1} {
		limits := corev1.ResourceList{corev1.ResourceMemory: resource.MustParse(limit)}
		r := relay(func(r *v1beta1.OutboxRelay) { r.Spec.Pod.Resources.Limits = limits })
		variables := 0
		for _, v := range Deployment(r, Fleet{}).Spec.Template.Spec.Containers[0].Env {
			if *v.Name == "GOMEMLIMIT" {
				variables++
			}
		}
		require.Equal(t, want, variables, limit)
	}
}
