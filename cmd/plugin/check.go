package plugin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	applycorev1 "k8s.io/client-go/applyconfigurations/core/v1"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func newCheck(connect connector) *cobra.Command {
	return &cobra.Command{
		Use:   "check FILE",
		Short: "Validates the OutboxRelays in a file, and lists what they need",
		Long: "Validates each OutboxRelay in a file as the API server and the relays would, and lists the table, the topic and\n" +
			"the keys of Secrets that it needs. It stores nothing and reads no Secret. The file - is standard input.",
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			manifests, err := readManifests(args[0], c.InOrStdin())
			if err != nil {
				return err
			}
			problems := manifests.problems
			if len(manifests.fleets) == 0 && len(problems) == 0 {
				return errors.New("the file contains no OutboxRelay")
			}
			cluster, err := connect()
			if err != nil {
				return errors.Join(append(problems, err)...)
			}
			invalid := 0
			for _, manifest := range manifests.fleets {
				result, err := checkFleet(c.Context(), cluster, manifest)
				if err != nil {
					return errors.Join(append(problems, err)...)
				}
				result.writeTo(c.OutOrStdout())
				invalid += min(1, len(result.problems))
			}
			if invalid > 0 {
				problems = append(problems, fmt.Errorf("invalid OutboxRelays: %d of %d", invalid, len(manifests.fleets)))
			}
			return errors.Join(problems...)
		},
	}
}

type checkResult struct {
	name                   string
	problems, notes, needs []string
	// serverAnswered: the API server has accepted or refused the object itself, and not merely the request.
	serverAnswered bool
}

// checkFleet returns an error only if the cluster cannot be used at all.
func checkFleet(ctx context.Context, cluster *fleet.Cluster, manifest *unstructured.Unstructured) (*checkResult, error) {
	if manifest.GetNamespace() == "" {
		manifest.SetNamespace(cluster.Namespace)
	}
	r := &checkResult{name: manifest.GetNamespace() + "/" + manifest.GetName()}
	if cluster.NamespaceIsExplicit && manifest.GetNamespace() != cluster.Namespace {
		r.problems = append(r.problems, "metadata.namespace differs from --namespace "+cluster.Namespace)
	}
	if version := v1alpha1.GroupVersion.String(); manifest.GetAPIVersion() != version {
		r.problems = append(r.problems, fmt.Sprintf("apiVersion must be %s, not %q", version, manifest.GetAPIVersion()))
		manifest.SetAPIVersion(version)
	}
	if err := r.askServer(ctx, cluster, manifest); err != nil {
		return nil, cluster.Explain(err)
	}
	r.checkAsRelay(manifest)
	return r, nil
}

func (r *checkResult) checkAsRelay(manifest *unstructured.Unstructured) {
	// Relays do not read quantities, and one with a long exponent takes minutes to parse.
	unstructured.RemoveNestedField(manifest.Object, "spec", "pod", "resources")
	relay := &v1alpha1.OutboxRelay{}
	// The cluster's CRD decides which fields exist. This program's types are the fallback.
	if err := runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(manifest.Object, relay, !r.serverAnswered); err != nil {
		if !r.serverAnswered || len(r.problems) == 0 { // Otherwise the API server has named the field.
			r.problems = append(r.problems, err.Error())
		}
		if !runtime.IsStrictDecodingError(err) {
			return
		}
	}
	rendered, err := resources.RenderSettings(relay)
	var parsed settings.Settings
	if err == nil {
		parsed, err = settings.Parse(rendered.Content)
	}
	if err != nil {
		for problem := range strings.SplitSeq(strings.TrimPrefix(err.Error(), "settings: "), "\n") {
			r.problems = append(r.problems, "relay: "+problem)
		}
		return
	}
	r.needs = needsOf(relay, parsed)
}

func (r *checkResult) writeTo(w io.Writer) {
	verdict := "is valid"
	if len(r.problems) > 0 {
		verdict = "is invalid"
	} else if !r.serverAnswered {
		verdict = "passes the relay's checks, but the API server has not validated it"
	}
	fmt.Fprintf(w, "%s %s\n", printable(r.name), verdict)
	section := func(label string, lines []string) {
		for _, line := range lines {
			fmt.Fprintf(w, "  %-8s %s\n", label, printable(line))
		}
	}
	section("problem", r.problems)
	section("note", r.notes)
	section("needs", r.needs)
}

// needsOf reads Secrets and ConfigMaps from the pod that the operator would create, so the two cannot differ.
func needsOf(relay *v1alpha1.OutboxRelay, s settings.Settings) []string {
	needs := []string{fmt.Sprintf("table %s.%s, preset %s", s.Table.Schema, s.Table.Name, s.Mapping.Preset)}
	if s.Delivery == settings.ExactlyOnce {
		needs = append(needs, "table relayfleet_journal, for delivery ExactlyOnce")
	}
	if s.Topic != "" {
		needs = append(needs, "topic "+s.Topic)
	}
	if mapping := s.TableMapping(); mapping.TopicTemplate != "" {
		needs = append(needs, "every topic that "+mapping.TopicTemplate+" yields")
	} else if mapping.Topic != "" {
		needs = append(needs, "any topic that a row names in its column "+mapping.Topic)
	}
	pod := resources.Deployment(relay, resources.Fleet{}).Spec.Template.Spec
	for _, volume := range pod.Volumes {
		if volume.Projected == nil {
			continue // The operator creates the settings.
		}
		for _, source := range volume.Projected.Sources {
			if from := source.Secret; from != nil {
				needs = append(needs, mountedKeys("Secret "+*from.Name, *volume.Name, from.Items)...)
			}
			if from := source.ConfigMap; from != nil {
				needs = append(needs, mountedKeys("ConfigMap "+*from.Name, *volume.Name, from.Items)...)
			}
		}
	}
	for _, secret := range pod.ImagePullSecrets {
		needs = append(needs, "Secret "+*secret.Name+" (to pull the image)")
	}
	return needs
}

func mountedKeys(object, volume string, items []applycorev1.KeyToPathApplyConfiguration) (keys []string) {
	for _, item := range items {
		keys = append(keys, fmt.Sprintf("%s, key %s (%s %s)", object, *item.Key, volume, *item.Path))
	}
	return keys
}
