package cmd

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/cmd/plugin"
	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
	"github.com/relayfleet/relayfleet/relay/compare"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/schema"
)

// jsonOutputs are the fields that `-o json` prints when no field is empty, with their types.
func jsonOutputs(t *testing.T) (names []string) {
	t.Helper()
	var failed, report, comparison bytes.Buffer
	require.NoError(t, writeJSON(&failed, filled[[]sqlstore.FailedRow]()))
	require.NoError(t, writeReport(&report, "json", filled[schema.Report]()))
	require.NoError(t, writeComparison(&comparison, "json", filled[compare.Report]()))
	pluginFailed, err := json.Marshal(filled[[]fleet.FailedEvent]())
	require.NoError(t, err)
	for command, output := range map[string][]byte{
		"relayfleet compare":             comparison.Bytes(),
		"relayfleet failed list":         failed.Bytes(),
		"relayfleet schema check":        report.Bytes(),
		"kubectl relayfleet failed list": pluginFailed,
		"kubectl relayfleet status":      pluginStatus(t),
		"kubectl relayfleet status NAME": pluginStatus(t, "orders"),
	} {
		var document any
		require.NoError(t, json.Unmarshal(output, &document), command)
		names = append(names, jsonFields("json "+command+" $", document)...)
	}
	for _, state := range fleet.States {
		names = append(names, "fleet state "+string(state))
	}
	return append(names, "severity "+string(schema.Blocking), "severity "+string(schema.Warning), "severity "+string(schema.Info))
}

func jsonFields(path string, value any) (names []string) {
	switch value := value.(type) {
	case map[string]any:
		for key, field := range value {
			names = append(names, jsonFields(path+"."+key, field)...)
		}
	case []any:
		for _, item := range value {
			names = append(names, jsonFields(path+"[]", item)...)
		}
	default:
		names = append(names, fmt.Sprintf("%s %T", path, value))
	}
	return names
}

// filled returns a value in which no exported field is empty, so that omitempty hides none.
func filled[T any]() (value T) {
	fill(reflect.ValueOf(&value).Elem())
	return value
}

func fill(v reflect.Value) {
	switch {
	case !v.CanSet():
	case v.Type() == reflect.TypeFor[metav1.Time]():
		v.Set(reflect.ValueOf(metav1.Now()))
	case v.Kind() == reflect.Struct:
		for _, field := range v.Fields() {
			fill(field)
		}
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem())
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0))
	case v.Kind() == reflect.String:
		v.SetString("text")
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.CanInt() || v.CanUint() || v.CanFloat():
		v.Set(reflect.ValueOf(1).Convert(v.Type()))
	}
}

// pluginStatus runs the command against a server that has one fleet, with a full status and a
// problem.
func pluginStatus(t *testing.T, args ...string) []byte {
	t.Helper()
	relay := v1beta1.OutboxRelay{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "orders", Generation: 1},
		Status:     filled[v1beta1.OutboxRelayStatus](),
	}
	relay.Status.Conditions = []metav1.Condition{
		{Type: v1beta1.ConditionBacklogKnown, Status: metav1.ConditionTrue, ObservedGeneration: 1},
		{Type: v1beta1.ConditionStalled, Status: metav1.ConditionTrue, ObservedGeneration: 1, Reason: "SettingsInvalid", LastTransitionTime: metav1.Now()},
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch {
		case strings.HasSuffix(r.URL.Path, "/outboxrelays/orders"):
			_ = json.NewEncoder(w).Encode(relay)
		case strings.HasSuffix(r.URL.Path, "/outboxrelays"):
			_ = json.NewEncoder(w).Encode(v1beta1.OutboxRelayList{Items: []v1beta1.OutboxRelay{relay}})
		default:
			http.NotFound(w, r)
		}
	}))
	defer server.Close()
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	require.NoError(t, os.WriteFile(kubeconfig, fmt.Appendf(nil,
		"{current-context: test, contexts: [{name: test, context: {cluster: test}}], clusters: [{name: test, cluster: {server: %q}}]}", server.URL), 0o600))

	var output bytes.Buffer
	root := plugin.New("test")
	root.SetOut(&output)
	root.SetArgs(append([]string{"status", "--kubeconfig", kubeconfig, "-n", "shop", "-o", "json"}, args...))
	require.NoError(t, root.ExecuteContext(t.Context()))
	return output.Bytes()
}
