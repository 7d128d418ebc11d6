package plugin

import (
	"context"
	"fmt"
	"maps"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	applycorev1 "k8s.io/client-go/applyconfigurations/core/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const kindSecret, kindConfigMap = "Secret", "ConfigMap"

// mountedKey is a key of a Secret or ConfigMap that a pod needs. For an image pull Secret, key is
// empty.
type mountedKey struct{ kind, name, key, use string }

func (k mountedKey) String() string {
	if k.key == "" {
		return fmt.Sprintf("%s %s (%s)", k.kind, k.name, k.use)
	}
	return fmt.Sprintf("%s %s, key %s (%s)", k.kind, k.name, k.key, k.use)
}

func (r *checkResult) checkNeeds(ctx context.Context, cluster *fleet.Cluster, relay *v1beta1.OutboxRelay, s settings.Settings) {
	r.needs = tablesAndTopics(relay.Spec.Provision, s)
	for _, need := range mountedKeys(relay) {
		r.needs = append(r.needs, need.String())
		switch keys, err := keysOf(ctx, cluster, relay.Namespace, need); {
		case apierrors.IsNotFound(err):
			r.missing = append(r.missing, fmt.Sprintf("%s %s does not exist yet", need.kind, need.name))
		case apierrors.IsForbidden(err):
			r.unchecked = append(r.unchecked, fmt.Sprintf("%s %s, which you may not read", need.kind, need.name))
		case err != nil:
			r.unchecked = append(r.unchecked, fmt.Sprintf("%s %s, which could not be read", need.kind, need.name))
		case need.key != "" && !slices.Contains(keys, need.key):
			r.missing = append(r.missing, fmt.Sprintf("%s %s has no key %s, only %q", need.kind, need.name, need.key, keys))
		}
	}
	r.missing = slices.Compact(r.missing)
	r.unchecked = append(slices.Compact(r.unchecked), "the logins, the table and the topic: only relays reach the database and the brokers")
}

// keysOf returns the key names of a Secret or ConfigMap, never the values.
func keysOf(ctx context.Context, cluster *fleet.Cluster, namespace string, need mountedKey) ([]string, error) {
	api := cluster.Kubernetes.CoreV1()
	if need.kind == kindSecret {
		secret, err := api.Secrets(namespace).Get(ctx, need.name, metav1.GetOptions{})
		if err != nil {
			return nil, err
		}
		return slices.Sorted(maps.Keys(secret.Data)), nil
	}
	object, err := api.ConfigMaps(namespace).Get(ctx, need.name, metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	return append(slices.Sorted(maps.Keys(object.Data)), slices.Sorted(maps.Keys(object.BinaryData))...), nil
}

func tablesAndTopics(provision v1beta1.Provision, s settings.Settings) []string {
	table, topic := "", ""
	if provision.Table != nil {
		table = "; spec.provision creates it"
	}
	if provision.Topic != nil {
		topic = "; spec.provision creates it"
	}
	needs := []string{fmt.Sprintf("table %s.%s, preset %s%s", s.Table.Schema, s.Table.Name, s.Mapping.Preset, table)}
	if s.Delivery == settings.ExactlyOnce {
		needs = append(needs, "table relayfleet_journal, for delivery ExactlyOnce"+table)
	}
	if s.Topic != "" {
		needs = append(needs, "topic "+s.Topic+topic)
	}
	if mapping := s.TableMapping(); mapping.TopicTemplate != "" {
		needs = append(needs, "every topic that "+mapping.TopicTemplate+" yields")
	} else if mapping.Topic != "" {
		needs = append(needs, "any topic that a row names in its column "+mapping.Topic)
	}
	if r := s.SchemaRegistry; r != nil {
		for _, subject := range r.RequiredSubjects(s.Topic, s.Encoding) {
			needs = append(needs, "subject "+subject+" in the schema registry")
		}
	}
	return needs
}

// mountedKeys lists the Secret and ConfigMap keys that the fleet's pods need. It takes them from
// the pod templates that the operator would create, so that the list is never out of date.
func mountedKeys(relay *v1beta1.OutboxRelay) (needs []mountedKey) {
	pod := resources.Deployment(relay, resources.Fleet{}).Spec.Template.Spec
	add := func(kind, name, volume string, items []applycorev1.KeyToPathApplyConfiguration) {
		for _, item := range items {
			if need := (mountedKey{kind, name, *item.Key, volume + " " + *item.Path}); !slices.Contains(needs, need) {
				needs = append(needs, need)
			}
		}
	}
	for _, volume := range slices.Concat(pod.Volumes, resources.ProvisionJob(relay, resources.Fleet{}).Spec.Template.Spec.Volumes) {
		if volume.Projected == nil {
			continue // This volume holds the settings, which the operator creates.
		}
		for _, source := range volume.Projected.Sources {
			if from := source.Secret; from != nil {
				add(kindSecret, *from.Name, *volume.Name, from.Items)
			}
			if from := source.ConfigMap; from != nil {
				add(kindConfigMap, *from.Name, *volume.Name, from.Items)
			}
		}
	}
	for _, secret := range pod.ImagePullSecrets {
		needs = append(needs, mountedKey{kind: kindSecret, name: *secret.Name, use: "to pull the image"})
	}
	return needs
}
