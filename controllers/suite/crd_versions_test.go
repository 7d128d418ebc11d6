package suite

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// The values of preset, compression and protect.
const oldDefaults, newDefaults = "Relayfleet LZ4 false", "Queue None true"

// versionedDefaults are the only schema defaults of a spec, with their values in v1beta1.
var versionedDefaults = map[string]any{"mapping.preset": "Queue", "kafka.compression": "None", "destination.protect": true}

func versionedFields(spec v1beta1.OutboxRelaySpec) string {
	return fmt.Sprint(spec.Mapping.Preset, " ", spec.Kafka.Compression, " ", *spec.Destination.Protect)
}

// manifest is the fixture's fleet in a version, as a user writes it.
func (f *fixture) manifest(version string, change ...func(*v1beta1.OutboxRelay)) *unstructured.Unstructured {
	object := &unstructured.Unstructured{Object: must(runtime.DefaultUnstructuredConverter.ToUnstructured(f.minimal(change...)))}
	object.SetAPIVersion(v1beta1.SchemeGroupVersion.Group + "/" + version)
	object.SetKind("OutboxRelay")
	return object
}

// ownedFields lists the fields of a value as managed fields do. Server-side apply owns only the
// leaves.
func ownedFields(value any, by metav1.ManagedFieldsOperationType) map[string]any {
	owned := map[string]any{}
	fields, _ := value.(map[string]any)
	for name, field := range fields {
		owned["f:"+name] = ownedFields(field, by)
		if by == metav1.ManagedFieldsOperationUpdate {
			owned["."] = map[string]any{}
		}
	}
	return owned
}

// storeWithoutDefaults puts the fleet into etcd as v1alpha1 without its defaults, as it is stored
// after a client-side apply, which is an update, or after a server-side one.
func (f *fixture) storeWithoutDefaults(by metav1.ManagedFieldsOperationType, change ...func(*v1beta1.OutboxRelay)) {
	object, manager := f.manifest("v1alpha1", change...), "kubectl"
	if by == metav1.ManagedFieldsOperationUpdate {
		manager = "kubectl-client-side-apply"
		object.SetAnnotations(map[string]string{corev1.LastAppliedConfigAnnotation: string(must(json.Marshal(object)))})
	}
	object.SetManagedFields([]metav1.ManagedFieldsEntry{{
		Manager: manager, Operation: by, APIVersion: object.GetAPIVersion(), FieldsType: "FieldsV1",
		FieldsV1: metav1.NewFieldsV1(string(must(json.Marshal(map[string]any{"f:spec": ownedFields(object.Object["spec"], by)})))),
	}})
	object.SetUID(types.UID("uid-in-" + f.namespace))
	object.SetGeneration(1)
	object.SetCreationTimestamp(metav1.Now())
	putInEtcd(f.T, v1beta1.SchemeGroupVersion.Group+"/outboxrelays/"+f.namespace+"/orders", must(json.Marshal(object)))
	require.Eventually(f, func() bool {
		return admin.Get(f.Context(), client.ObjectKeyFromObject(object), &v1beta1.OutboxRelay{}) == nil
	}, waitTimeout, waitInterval)
}

func (f *fixture) kubectl(input *unstructured.Unstructured, args ...string) string {
	f.Helper()
	output, err := f.tryKubectl(input, args...)
	// The error of an apply quotes the whole object before it names the cause.
	require.NoError(f, err, "%s", output[max(0, len(output)-2000):])
	return output
}

func (f *fixture) tryKubectl(input *unstructured.Unstructured, args ...string) (string, error) {
	cmd := exec.CommandContext(f.Context(), kubectl,
		append(args, "--kubeconfig", adminKubeconfig, "--cache-dir", filepath.Dir(adminKubeconfig), "-n", f.namespace)...)
	cmd.Stdin = strings.NewReader(string(must(yaml.Marshal(input))))
	output, err := cmd.CombinedOutput()
	return string(output), err
}

func TestNewFleetsAndSettingsHaveTheSameDefaults(t *testing.T) {
	t.Parallel()
	withSiblings := func(o *v1beta1.OutboxRelay) {
		o.Spec.Mapping.Columns.Key, o.Spec.Destination.Replaces = new("aggregate"), &v1beta1.Replaced{Topic: "old"}
	}
	for _, change := range []func(*v1beta1.OutboxRelay){func(*v1beta1.OutboxRelay) {}, withSiblings} {
		f := newFixture(t)
		f.create(f.manifest("v1beta1", change))
		require.Equal(t, newDefaults, versionedFields(f.get().Spec))
	}
	var spec v1beta1.OutboxRelaySpec
	v1beta1.SetDefaults(&spec)
	require.Equal(t, newDefaults, versionedFields(spec))

	s, err := settings.Parse([]byte("{version: 2, table: {schema: a, name: b}, topic: c, database: {uriFile: /d}, kafka: {bootstrapServers: ['e:1']}}"))
	require.NoError(t, err)
	require.Equal(t, newDefaults, fmt.Sprint(s.Mapping.Preset, " ", s.Kafka.Compression, " ", s.Destination.IsProtected()))
}

func TestV1alpha1IsNotServed(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	output, err := f.tryKubectl(f.manifest("v1alpha1"), "apply", "-f", "-")
	require.Error(t, err)
	require.Contains(t, output, `no matches for kind "OutboxRelay" in version "outbox.relayfleet.io/v1alpha1"`)
}

func TestStoredFleetKeepsItsValuesUnlessItIsReplaced(t *testing.T) {
	t.Parallel()
	const name = "outboxrelays.v1beta1.outbox.relayfleet.io/orders"
	for command, wanted := range map[string]string{
		"label " + name + " team=shop":                                                            oldDefaults,
		"patch " + name + ` --type=merge --patch={"spec":{"batchSize":7}}`:                        oldDefaults,
		"patch " + name + ` --subresource=status --type=merge --patch={"status":{"version":"1"}}`: oldDefaults,
		"apply -f -":               oldDefaults,
		"apply --server-side -f -": oldDefaults,
		"replace -f -":             newDefaults,
	} {
		for _, by := range []metav1.ManagedFieldsOperationType{metav1.ManagedFieldsOperationUpdate, metav1.ManagedFieldsOperationApply} {
			f := newFixture(t)
			f.storeWithoutDefaults(by)
			f.kubectl(f.manifest("v1beta1"), strings.Fields(command)...)
			require.Equal(t, wanted, versionedFields(f.get().Spec), "%s after an %s", command, by)
		}
	}
}

// The patch breaks a CEL rule, and v1alpha1 has none of those.
func TestStoredFleetIsValidatedByTheServedVersion(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.storeWithoutDefaults(metav1.ManagedFieldsOperationApply)
	output, err := f.tryKubectl(nil, "patch", "outboxrelay", "orders", "--type=merge", `--patch={"spec":{"podMonitor":{"intervalSeconds":15}}}`)
	require.Error(t, err)
	require.Contains(t, output, "intervalSeconds and labels are only for mode Create")
}

// kubectl apply keeps a copy of a CRD in an annotation of at most 256 KiB. Our limit leaves a part
// of that to other annotations, and the room below it is for new fields.
//
// The API server ends a request after 34 s, and needs seconds of CPU time to check this CRD. So the
// test does not run beside the others, and a busy machine gets three tries.
func TestCRDsHaveRoomAndFitClientSideApply(t *testing.T) {
	const limit, room = 240_000, 10 << 10
	f := newFixture(t)
	for _, k := range kinds() {
		require.LessOrEqual(t, len(must(json.Marshal(k.crd(t)))), limit-room, k.plural)
		var crd unstructured.Unstructured
		require.NoError(t, yaml.Unmarshal(must(os.ReadFile(k.definition())), &crd))
		var output string
		for range 3 {
			var err error
			output, err = f.tryKubectl(&crd, "apply", "--dry-run=server", "-f", "-")
			if err == nil {
				break
			}
		}
		require.Contains(t, output[max(0, len(output)-2000):], "configured (server dry run)")
	}
}

// With less than all fields, the API server would change or erase what is stored as v1alpha1.
func TestUnservedVersionDiffersOnlyInDefaultsDescriptionsAndRules(t *testing.T) {
	t.Parallel()
	var strip func(s *apiextensionsv1.JSONSchemaProps)
	strip = func(s *apiextensionsv1.JSONSchemaProps) {
		s.Description, s.Default, s.XValidations = "", nil, nil
		for name, property := range s.Properties {
			strip(&property)
			s.Properties[name] = property
		}
		if s.Items != nil {
			strip(s.Items.Schema)
		}
		if s.AdditionalProperties != nil && s.AdditionalProperties.Schema != nil {
			strip(s.AdditionalProperties.Schema)
		}
	}
	for _, k := range kinds() {
		crd := k.crd(t)
		require.Nil(t, crd.Spec.Conversion)
		alpha, beta := crd.Spec.Versions[0], crd.Spec.Versions[1]
		require.Equal(t, []any{"v1alpha1", false, false}, []any{alpha.Name, alpha.Served, alpha.Storage})
		require.Equal(t, []any{"v1beta1", true, true}, []any{beta.Name, beta.Served, beta.Storage})
		require.Zero(t, strings.Count(string(must(json.Marshal(alpha))), "x-kubernetes-validations"), "no request reaches these rules")
		beta.Name, beta.Served, beta.Storage = alpha.Name, alpha.Served, alpha.Storage
		strip(alpha.Schema.OpenAPIV3Schema)
		strip(beta.Schema.OpenAPIV3Schema)
		require.Equal(t, alpha, beta)
	}
}
