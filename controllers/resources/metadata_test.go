package resources

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

// metadataOfChildren returns the metadata of every child and of every pod template.
func metadataOfChildren(t *testing.T, r *v1beta1.OutboxRelay) (all []metav1.ObjectMeta) {
	t.Helper()
	request := replay(t, "dry-run")
	for _, config := range []any{
		ServiceAccount(r), ConfigMap(r, Settings{}), Deployment(r, Fleet{}), DisruptionBudget(r), NetworkPolicy(r, "operator"), PodMonitor(r),
		ProvisionJob(r, Fleet{}), ReplayConfigMap(r, request, Settings{}), ReplayJob(r, request, Fleet{}),
	} {
		var child struct {
			Metadata metav1.ObjectMeta
			Spec     struct {
				Template *struct{ Metadata metav1.ObjectMeta }
			}
		}
		data, err := json.Marshal(config)
		require.NoError(t, err)
		require.NoError(t, json.Unmarshal(data, &child))
		all = append(all, child.Metadata)
		if template := child.Spec.Template; template != nil {
			all = append(all, template.Metadata)
		}
	}
	return all
}

func TestCommonMetadataReachesEveryChildAndReplacesNoOwnLabel(t *testing.T) {
	t.Parallel()
	plain := metadataOfChildren(t, relay(func(*v1beta1.OutboxRelay) {}))
	r := relay(func(r *v1beta1.OutboxRelay) {
		r.Spec.CommonMetadata = v1beta1.CommonMetadata{
			Labels:      map[string]v1beta1.LabelValue{"cost": "42", labelInstance: "other", labelComponent: "other", LabelManagedBy: "Helm"},
			Annotations: map[string]v1beta1.AnnotationValue{"contact": "shop"},
		}
	})
	for i, child := range metadataOfChildren(t, r) {
		require.Equal(t, "42", child.Labels["cost"], child.Name)
		require.Equal(t, "shop", child.Annotations["contact"], child.Name)
		require.NotContains(t, child.Labels, "team", "a label of the resource itself")
		delete(plain[i].Labels, labelRevision)
		require.Subset(t, child.Labels, plain[i].Labels, child.Name)
		updated, _ := WithCommonMetadata(r, &child)
		require.Equal(t, child.Labels, updated, child.Name)
	}
}

func TestPodTemplateDependsOnlyOnThePodsOwnMetadata(t *testing.T) {
	t.Parallel()
	template := func(common, pod map[string]v1beta1.LabelValue) any {
		return Deployment(relay(func(r *v1beta1.OutboxRelay) { r.Spec.CommonMetadata.Labels, r.Spec.Pod.Labels = common, pod }), Fleet{}).Spec.Template
	}
	one, other := map[string]v1beta1.LabelValue{"cost": "1"}, map[string]v1beta1.LabelValue{"cost": "2"}
	require.Equal(t, template(nil, nil), template(map[string]v1beta1.LabelValue{}, nil))
	require.Equal(t, template(nil, one), template(one, nil))
	require.Equal(t, template(nil, one), template(other, one))
	require.NotEqual(t, template(one, nil), template(other, nil))
}
