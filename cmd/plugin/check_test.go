package plugin

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/test/kit/plugintest"
)

// checkInput runs check on standard input.
func checkInput(t *testing.T, kubeconfig, text string, flags ...string) (stdout string, err error) {
	t.Helper()
	var out strings.Builder
	root := New("test")
	root.SetArgs(append([]string{"--kubeconfig", kubeconfig, "check", "-"}, flags...))
	root.SetIn(strings.NewReader(text))
	root.SetOut(&out)
	err = root.ExecuteContext(t.Context())
	return out.String(), err
}

func ordersSampleIn(t *testing.T, namespace string) string {
	t.Helper()
	sample, err := os.ReadFile("../../config/samples/orders.yaml")
	require.NoError(t, err)
	return strings.Replace(string(sample), "namespace: shop", "namespace: "+namespace, 1)
}

func TestCheckAcceptsEverySampleAndListsItsKeys(t *testing.T) {
	samples, err := filepath.Glob("../../config/samples/*.yaml")
	require.NoError(t, err)
	require.NotEmpty(t, samples)
	kubeconfig := plugintest.Kubeconfig(t, "admin", "system:masters")
	for _, sample := range samples {
		stdout, _, err := runWith(t, kubeconfig, "check", sample)
		require.NoError(t, err, "%s\n%s", sample, stdout)
		require.Contains(t, stdout, " is valid\n", sample)
		text, err := os.ReadFile(sample)
		require.NoError(t, err)
		require.Equal(t, strings.Contains(string(text), "delivery: ExactlyOnce"), strings.Contains(stdout, "relayfleet_journal"), sample)
		asJSON, err := yaml.YAMLToJSON(text)
		require.NoError(t, err)
		references := regexp.MustCompile(`KeyRef":\{"key":"([^"]+)","name":"([^"]+)"`).FindAllStringSubmatch(string(asJSON), -1)
		require.NotEmpty(t, references, sample)
		for _, reference := range references {
			require.Contains(t, stdout, reference[2]+", key "+reference[1], sample)
		}
	}
	_, _, err = runWith(t, kubeconfig, "check", "../../config/samples/replays/dry-run.yaml")
	require.ErrorContains(t, err, "contains no OutboxRelay")
}

func TestCheckLooksForKeysIfItMay(t *testing.T) {
	namespace := plugintest.Namespace(t)
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "orders-db-relay"}, StringData: map[string]string{"username": "canary", "pass": "canary"}}
	require.NoError(t, plugintest.Admin.Create(t.Context(), secret))
	out, err := checkInput(t, plugintest.Kubeconfig(t, "admin", "system:masters"), ordersSampleIn(t, namespace))
	require.NoError(t, err)
	require.Contains(t, out, `  missing   Secret orders-db-relay has no key password, only ["pass" "username"]
  missing   Secret orders-db-ca does not exist yet
  unchecked the logins, the table and the topic`)
	require.NotContains(t, out, "canary")
	out, err = checkInput(t, plugintest.Kubeconfig(t, "stranger"), ordersSampleIn(t, namespace))
	require.NoError(t, err)
	require.Contains(t, out, "unchecked Secret orders-db-relay, which you may not read")
	require.NotContains(t, out, "missing")
}

func TestCheckReadsEveryFormAndStoresNothing(t *testing.T) {
	namespace, kubeconfig := plugintest.Namespace(t), plugintest.Kubeconfig(t, "admin", "system:masters")
	sample := ordersSampleIn(t, namespace)
	asJSON, err := yaml.YAMLToJSON([]byte(sample))
	require.NoError(t, err)
	asUTF16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(sample)
	require.NoError(t, err)
	for form, text := range map[string]string{
		"plain":       sample,
		"Windows":     "\uFEFF" + strings.ReplaceAll("---\n"+sample+"---\n", "\n", "\r\n"),
		"UTF-16":      asUTF16,
		"other kinds": "# nothing\n---\n{apiVersion: v1, kind: Secret}\n---\n" + sample + "---\n",
		"JSON":        "\uFEFF" + string(asJSON),
		"List":        `{"apiVersion": "v1", "kind": "List", "items": [{"kind": "Secret"}, ` + string(asJSON) + `]}`,
	} {
		stdout, err := checkInput(t, kubeconfig, text)
		require.NoError(t, err, form)
		require.Equal(t, namespace+`/orders is valid
  needs     table public.outbox, preset Queue
  needs     table relayfleet_journal, for delivery ExactlyOnce
  needs     topic orders.events
  needs     any topic that a row names in its column topic
  needs     Secret orders-db-relay, key username (database username)
  needs     Secret orders-db-relay, key password (database password)
  needs     Secret orders-db-ca, key ca.crt (database ca.crt)
  missing   Secret orders-db-relay does not exist yet
  missing   Secret orders-db-ca does not exist yet
  unchecked the logins, the table and the topic: only relays reach the database and the brokers
`, stdout, form)
	}
	var stored v1beta1.OutboxRelayList
	require.NoError(t, plugintest.Admin.List(t.Context(), &stored, client.InNamespace(namespace)))
	require.Empty(t, stored.Items)
}

func TestCheckReportsAllProblemsAtOnce(t *testing.T) {
	sample := ordersSampleIn(t, "not-yet")
	stdout, err := checkInput(t, plugintest.Kubeconfig(t, "admin", "system:masters"), strings.Join([]string{
		sample + "  bachSize: 1\n  leaseDurationSeconds: 1\n", "a: [\n", sample + "  batchSize: many\n", sample,
		strings.Replace(sample, "v1beta1", "v1", 1), "kind: outboxrelay\n",
	}, "---\n"))
	for _, want := range []string{"document 2 cannot be read", "kind must be OutboxRelay", "invalid OutboxRelays: 3 of 4"} {
		require.ErrorContains(t, err, want)
	}
	for _, want := range []string{
		`API server: unknown field "spec.bachSize"`, "API server: spec.leaseDurationSeconds", "relay: leaseDurationSeconds", "API server: spec.batchSize",
		"apiVersion: write outbox.relayfleet.io/v1beta1", "not-yet/orders is valid", "namespace not-yet does not exist yet", "in namespace default instead",
	} {
		require.Contains(t, stdout, want)
	}
}

func TestCheckQuotesNoValueOfAnUnreadableDocument(t *testing.T) {
	for _, value := range []string{"*canary", "!!int canary", "{{canary}}"} {
		file, err := readManifests("-", strings.NewReader("kind: Secret\nstringData:\n  password: "+value+"\n"))
		require.NoError(t, err)
		require.Len(t, file.problems, 1, value)
		require.NotContains(t, file.problems[0].Error(), "canary")
	}
}

func TestCheckValidatesAChangeOfAnExistingFleet(t *testing.T) {
	relay := plugintest.Fleet(t, plugintest.Namespace(t), "orders", nil)
	kubeconfig := plugintest.Kubeconfig(t, "admin", "system:masters")
	changed := relay.DeepCopy()
	changed.SetGroupVersionKind(v1beta1.GroupVersion.WithKind("OutboxRelay"))
	check := func(batchSize int32, flags ...string) (string, error) {
		changed.Spec.BatchSize = batchSize
		text, err := json.Marshal(changed)
		require.NoError(t, err)
		return checkInput(t, kubeconfig, string(text), flags...)
	}
	stdout, err := check(77)
	require.NoError(t, err, stdout)
	require.Contains(t, stdout, "the fleet exists")
	stdout, err = check(1_000_000, "-n", "other")
	require.Error(t, err)
	require.Contains(t, stdout, "API server: spec.batchSize")
	require.Contains(t, stdout, "differs from --namespace other")
	require.NoError(t, plugintest.Admin.Get(t.Context(), client.ObjectKeyFromObject(relay), changed))
	require.Equal(t, relay.ResourceVersion, changed.ResourceVersion)
}

func TestCheckNamesTheValuesThatANewFleetWouldLose(t *testing.T) {
	namespace, kubeconfig := plugintest.Namespace(t), plugintest.Kubeconfig(t, "admin", "system:masters")
	plugintest.Fleet(t, namespace, "orders", func(r *v1beta1.OutboxRelay) { r.Spec.Kafka.Compression = "LZ4" })
	sample := ordersSampleIn(t, namespace)
	stdout, err := checkInput(t, kubeconfig, sample)
	require.NoError(t, err)
	require.Contains(t, stdout, "the fleet has mapping.preset Relayfleet, and a new fleet from this file gets Queue: write the value into the file")
	require.Contains(t, stdout, "the fleet has kafka.compression LZ4, and a new fleet from this file gets None")
	written := strings.Replace(sample, "\n  kafka:\n", "\n  mapping: {preset: Queue}\n  kafka:\n    compression: None\n", 1)
	stdout, err = checkInput(t, kubeconfig, written)
	require.NoError(t, err)
	require.NotContains(t, stdout, "write the value into the file")
}

func TestCheckWithoutRightsSaysWhatItLeftOut(t *testing.T) {
	kubeconfig, sample := plugintest.Kubeconfig(t, "user-without-rights"), ordersSampleIn(t, "default")
	stdout, err := checkInput(t, kubeconfig, sample)
	require.NoError(t, err)
	require.Contains(t, stdout, "the API server has not validated it")
	require.Contains(t, stdout, "you may not create OutboxRelays in namespace default")

	stdout, err = checkInput(t, kubeconfig, sample+"  bachSize: 1\n  leaseDurationSeconds: 1\n")
	require.Error(t, err)
	require.Contains(t, stdout, `unknown field "spec.bachSize"`)
	require.Contains(t, stdout, "relay: leaseDurationSeconds")
}

func TestCheckNamesAForgottenSeparator(t *testing.T) {
	file, err := readManifests("-", strings.NewReader("kind: OutboxRelay\n---\nkind: OutboxRelay\nkind: ConfigMap\n"))
	require.NoError(t, err)
	require.Len(t, file.fleets, 1)
	require.Len(t, file.problems, 1)
	require.ErrorContains(t, file.problems[0], "--- missing")
}
