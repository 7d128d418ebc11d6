package cmd

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	applycorev1 "k8s.io/client-go/applyconfigurations/core/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/resources"
)

// setNamespaceVariables does the kubelet's part of the downward API for a pod in that namespace.
func setNamespaceVariables(t *testing.T, pod *applycorev1.PodSpecApplyConfiguration, namespace string) {
	t.Helper()
	for _, v := range pod.Containers[0].Env {
		if v.ValueFrom != nil && *v.ValueFrom.FieldRef.FieldPath == "metadata.namespace" {
			t.Setenv(*v.Name, namespace)
		}
	}
}

func TestPodsRestoredIntoAnotherNamespaceRefuseToStart(t *testing.T) {
	relay := &v1beta1.OutboxRelay{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "orders", UID: "original"}}
	relay.Spec.Table, relay.Spec.Topic, relay.Spec.Kafka.BootstrapServers = "public.outbox", "orders", []string{"127.0.0.1:1"}
	relay.Spec.Database.URIFrom = v1beta1.SecretSource{SecretKeyRef: v1beta1.KeyReference{Name: "db", Key: "uri"}}
	v1beta1.SetDefaults(&relay.Spec)
	replay := &v1beta1.OutboxReplay{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "again", UID: "replay"}}
	replay.Spec.Selection.Until, replay.Spec.Reason, replay.Spec.RequestedBy = metav1.Now(), "test", "tester"
	ofFleet, err := resources.RenderSettings(relay)
	require.NoError(t, err)
	ofReplay, err := resources.RenderReplay(relay, replay)
	require.NoError(t, err)

	for _, c := range []struct {
		args     []string
		pod      *applycorev1.PodSpecApplyConfiguration
		settings resources.Settings
	}{
		{[]string{"relay", "--listen=", "--metrics-listen="}, resources.Deployment(relay, resources.Fleet{}).Spec.Template.Spec, ofFleet},
		{[]string{"provision"}, resources.ProvisionJob(relay, resources.Fleet{}).Spec.Template.Spec, ofFleet},
		{[]string{"replay", "--listen="}, resources.ReplayJob(relay, replay, resources.Fleet{}).Spec.Template.Spec, ofReplay},
	} {
		t.Run(c.args[0], func(t *testing.T) {
			setNamespaceVariables(t, c.pod, "drill")
			file := filepath.Join(t.TempDir(), "settings.yaml")
			require.NoError(t, os.WriteFile(file, c.settings.Content, 0o600))
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			root := newRoot()
			root.SetArgs(append(c.args, "--config", file))
			require.ErrorContains(t, root.ExecuteContext(ctx), `runs in namespace "drill" with a copy of the settings of fleet "shop/orders"`)
		})
	}

	require.NoError(t, validate(t, ofFleet.Content), "without the variable, nothing is checked")
	setNamespaceVariables(t, resources.Deployment(relay, resources.Fleet{}).Spec.Template.Spec, "shop")
	require.NoError(t, validate(t, ofFleet.Content), "the original's pods accept their settings")
	require.NoError(t, validate(t, []byte(validSettings+"fleet: {namespace: other}")), "a user's own file is not checked")
}
