package plugin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func newCheck(connect connector) *cobra.Command {
	var files []string
	var dryRun dryRunFlag
	c := &cobra.Command{
		Use:   "check FILE",
		Short: "Validates the OutboxRelays in a file, and lists what each one needs",
		Long: `Validates the OutboxRelays in a file, and lists what each one needs.

Each OutboxRelay is validated as the API server and the relays would, without changing the cluster.
The output lists the table, the topic and the Secrets that the fleet needs, and reports missing keys
if you are allowed to read Secrets.

Use - as FILE to read standard input.`,
		Example: `  kubectl relayfleet check orders.yaml`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args)+len(files) != 1 {
				return fmt.Errorf("name one file: %s", c.UseLine())
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			if dryRun.isGiven && !dryRun.isOn {
				return errors.New("check is always a dry run: to store the fleets, use kubectl apply")
			}
			manifests, err := readManifests(slices.Concat(args, files)[0], c.InOrStdin())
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
	c.Flags().StringArrayVarP(&files, "filename", "f", nil, "another way to give FILE")
	dryRun.addTo(c, "")
	c.Flag("dry-run").Usage = "changes nothing, because check is always a dry run on the server"
	return c
}

type checkResult struct {
	name                   string
	problems, notes, needs []string
	// missing lists the Secrets, ConfigMaps and keys that do not exist yet, and unchecked the needs
	// that could not be verified. Neither makes the file invalid.
	missing, unchecked []string
	// existing is the fleet that the manifest would replace, or nil.
	existing *unstructured.Unstructured
	// serverAnswered is set if the API server has validated the object, whatever the result.
	serverAnswered bool
}

// checkFleet validates one manifest, and lists its problems and needs in the result. It returns an
// error only if the cluster cannot be used at all.
func checkFleet(ctx context.Context, cluster *fleet.Cluster, manifest *unstructured.Unstructured) (*checkResult, error) {
	if manifest.GetNamespace() == "" {
		manifest.SetNamespace(cluster.Namespace)
	}
	r := &checkResult{name: manifest.GetNamespace() + "/" + manifest.GetName()}
	if cluster.NamespaceIsExplicit && manifest.GetNamespace() != cluster.Namespace {
		r.problems = append(r.problems, "metadata.namespace differs from --namespace "+cluster.Namespace)
	}
	if err := settings.CheckAPIVersion(manifest.GetAPIVersion(), manifest.GetKind()); err != nil {
		r.problems = append(r.problems, err.Error())
		manifest.SetAPIVersion(v1beta1.GroupVersion.String())
	}
	if err := r.askServer(ctx, cluster, manifest); err != nil {
		return nil, cluster.Explain(err)
	}
	if relay, parsed, ok := r.checkAsRelay(manifest); ok {
		r.checkNeeds(ctx, cluster, relay, parsed)
	}
	return r, nil
}

func (r *checkResult) checkAsRelay(manifest *unstructured.Unstructured) (relay *v1beta1.OutboxRelay, parsed settings.Settings, ok bool) {
	// Drop the CPU and memory quantities. Relays do not read them, and one with a huge exponent
	// takes minutes to parse.
	unstructured.RemoveNestedField(manifest.Object, "spec", "pod", "resources")
	relay = &v1beta1.OutboxRelay{}
	// Look for unknown fields only if the API server has not done so, because the cluster's CRD may
	// be newer than this plugin.
	if err := runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(manifest.Object, relay, !r.serverAnswered); err != nil {
		if !r.serverAnswered || len(r.problems) == 0 { // Otherwise the API server has named the field.
			r.problems = append(r.problems, err.Error())
		}
		if !runtime.IsStrictDecodingError(err) {
			return nil, parsed, false
		}
	}
	v1beta1.SetDefaults(&relay.Spec)
	r.noteChangedDefaults(manifest, &relay.Spec)
	rendered, err := resources.RenderSettings(relay)
	if err == nil {
		parsed, err = settings.Parse(rendered.Content)
	}
	problems := settings.Problems(err)
	for _, problem := range problems {
		r.problems = append(r.problems, "relay: "+problem.Error())
	}
	if err != nil && len(problems) == 0 {
		r.problems = append(r.problems, "relay: "+err.Error())
	}
	return relay, parsed, err == nil
}

// noteChangedDefaults warns if the file omits a field whose default differs from the existing
// fleet's value. kubectl apply keeps the old value, so the difference would show only when the
// fleet is recreated from the file.
func (r *checkResult) noteChangedDefaults(manifest *unstructured.Unstructured, spec *v1beta1.OutboxRelaySpec) {
	if r.existing == nil {
		return
	}
	defaulted := map[string]string{"mapping.preset": string(spec.Mapping.Preset), "kafka.compression": spec.Kafka.Compression}
	for path, fromFile := range defaulted {
		fields := strings.Split("spec."+path, ".")
		_, isWritten, _ := unstructured.NestedString(manifest.Object, fields...)
		current, _, _ := unstructured.NestedString(r.existing.Object, fields...)
		if !isWritten && current != fromFile {
			r.notes = append(r.notes, fmt.Sprintf("the fleet has %s %s, and a new fleet from this file gets %s: "+
				"write the value into the file", path, current, fromFile))
		}
	}
	slices.Sort(r.notes)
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
			fmt.Fprintf(w, "  %-9s %s\n", label, printable(line))
		}
	}
	section("problem", r.problems)
	section("note", r.notes)
	section("needs", r.needs)
	section("missing", r.missing)
	section("unchecked", r.unchecked)
}
