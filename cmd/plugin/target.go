package plugin

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
)

// fleetType matches kubectl's words for an OutboxRelay: singular, plural or short, and optionally
// with a version and the group.
var fleetType = regexp.MustCompile(`(?i)^(outboxrelays?|obr)((\.v1(alpha|beta)1)?\.` +
	regexp.QuoteMeta(v1beta1.GroupVersion.Group) + `)?$`)

// resourceName is a fleet's name as `kubectl get -o name` prints it.
func resourceName(name string) string {
	return "outboxrelay." + v1beta1.GroupVersion.Group + "/" + name
}

// parseFleetName parses NAME, NAMESPACE/NAME or TYPE/NAME. An ambiguous prefix, as in obr/orders,
// is read as the resource type, as kubectl does.
func parseFleetName(arg string) (client.ObjectKey, error) {
	prefix, name, hasPrefix := strings.Cut(arg, "/")
	switch {
	case !hasPrefix && arg != "":
		return client.ObjectKey{Name: arg}, nil
	case prefix == "" || name == "" || strings.Contains(name, "/"):
		return client.ObjectKey{}, fmt.Errorf("%q is not the name of a fleet: write NAME, NAMESPACE/NAME or outboxrelay/NAME", arg)
	case fleetType.MatchString(prefix):
		return client.ObjectKey{Name: name}, nil
	case len(validation.IsDNS1123Label(prefix)) > 0:
		return client.ObjectKey{}, fmt.Errorf("%q is not the name of a fleet: %q is neither a namespace nor the type outboxrelay",
			arg, prefix)
	default:
		return client.ObjectKey{Namespace: prefix, Name: name}, nil
	}
}

// needsFleetName accepts exactly one argument.
func needsFleetName(c *cobra.Command, args []string) error {
	if len(args) != 1 || args[0] == "" {
		return fmt.Errorf("name one fleet: %s", c.UseLine())
	}
	return nil
}

// toFleet connects to the cluster, and resolves a NAME argument. With NAMESPACE/NAME, it also sets
// the connection's namespace.
func (connect connector) toFleet(arg string) (*fleet.Cluster, client.ObjectKey, error) {
	key, err := parseFleetName(arg)
	if err != nil {
		return nil, key, err
	}
	cluster, err := connect()
	switch {
	case err != nil:
		return nil, key, err
	case key.Namespace == "":
		key.Namespace = cluster.Namespace
	case cluster.NamespaceIsExplicit && key.Namespace != cluster.Namespace:
		return nil, key, fmt.Errorf("%q names a fleet in namespace %q, but --namespace is %q: leave one of them out",
			arg, key.Namespace, cluster.Namespace)
	default:
		cluster.Namespace, cluster.NamespaceIsExplicit, cluster.NamespaceIsInName = key.Namespace, true, true
	}
	return cluster, key, nil
}

// selection holds the flags that choose fleets without naming them.
type selection struct {
	selector      string
	allNamespaces bool
}

func (s *selection) addFlags(c *cobra.Command, allNamespacesUsage string) {
	c.Flags().VarP(&selectorFlag{joined: &s.selector}, "selector", "l", "select fleets by their labels, such as team=a,tier!=test")
	c.Flags().BoolVarP(&s.allNamespaces, "all-namespaces", "A", false, allNamespacesUsage)
}

// selectorFlag is a --selector that can be repeated, in which case fleets must match all of them.
// Keeping only the last, as kubectl does, could change fleets that the user meant to exclude.
type selectorFlag struct {
	joined *string
	given  []string
}

// Set adds a selector that the fleets must also match.
func (f *selectorFlag) Set(value string) error {
	f.given = append(f.given, value)
	*f.joined = strings.Join(f.given, ",")
	return nil
}

// String is the whole selector.
func (f *selectorFlag) String() string { return *f.joined }

// Type returns the type name that the help shows.
func (*selectorFlag) Type() string { return "string" }

// These are the help texts of --all-namespaces, for commands that show fleets and for those that
// change them.
const (
	showAllNamespaces   = "show all namespaces, even with --namespace; without --namespace, this is the default"
	changeAllNamespaces = "with --selector, select in all namespaces instead of the current one"
)

// acceptsName accepts at most one name, and refuses the flags that contradict it.
func (s *selection) acceptsName(c *cobra.Command, args []string) error {
	switch {
	case len(args) == 0:
		return nil
	case s.selector != "":
		return errors.New("a name cannot be combined with --selector: leave one of them out")
	case s.allNamespaces:
		return errors.New("a name cannot be combined with --all-namespaces: write NAMESPACE/NAME, or add --namespace")
	default:
		return needsFleetName(c, args)
	}
}

// needsNameOrSelector validates the arguments of commands that change fleets. An unset shell
// variable must not select all fleets, so it refuses an empty selector.
func (s *selection) needsNameOrSelector(c *cobra.Command, args []string) error {
	if len(args) == 0 && strings.TrimSpace(s.selector) == "" {
		return fmt.Errorf("name one fleet: %s, or select fleets with --selector LABELS", c.UseLine())
	}
	return s.acceptsName(c, args)
}

// narrow returns a connector whose connections list only the selected fleets.
func (s *selection) narrow(connect connector) connector {
	return func() (*fleet.Cluster, error) {
		selector, err := labels.Parse(s.selector)
		if err != nil {
			return nil, fmt.Errorf("--selector %q is not a label selector such as team=a: %w", s.selector, err)
		}
		cluster, err := connect()
		if err != nil {
			return nil, err
		}
		cluster.Selector = selector
		if s.allNamespaces { // It overrides --namespace, as it does for kubectl.
			cluster.NamespaceIsExplicit = false
		}
		return cluster, nil
	}
}

// toFleets connects to the cluster, and returns the fleets to change: the named one, or all that
// match the selector. It fails if none matches. Like kubectl, it searches only the current
// namespace unless --all-namespaces is set.
func (s *selection) toFleets(c *cobra.Command, connect connector, args []string) (*fleet.Cluster, []client.ObjectKey, error) {
	if len(args) > 0 {
		cluster, key, err := connect.toFleet(args[0])
		return cluster, []client.ObjectKey{key}, err
	}
	cluster, err := s.narrow(connect)()
	if err != nil {
		return nil, nil, err
	}
	scope := fleet.Scope{Namespaces: []string{cluster.Namespace}}
	if s.allNamespaces {
		scope, err = cluster.Scope(c.Context())
		if err != nil {
			return nil, nil, err
		}
	}
	for _, note := range scope.Notes {
		fmt.Fprintln(c.ErrOrStderr(), printable(note))
	}
	relays, err := cluster.List(c.Context(), scope)
	if err != nil {
		return nil, nil, err
	}
	if len(relays) == 0 {
		return nil, nil, fmt.Errorf("there are %s", noFleetsIn(scope, s.selector))
	}
	keys := make([]client.ObjectKey, len(relays))
	for i := range relays {
		keys[i] = client.ObjectKeyFromObject(&relays[i])
	}
	return cluster, keys, nil
}

// noFleetsIn describes an empty result, as in "no fleets in namespace shop that match team=a".
func noFleetsIn(scope fleet.Scope, selector string) string {
	text := "no fleets in this cluster"
	if scope.Namespaces[0] != "" {
		text = "no fleets in namespace " + strings.Join(scope.Namespaces, " or ")
	}
	if selector != "" {
		text += " that match " + selector
	}
	return printable(text)
}

// forEachFleet calls do for each fleet and joins the errors, so that one failure does not stop the
// other changes.
func forEachFleet(keys []client.ObjectKey, do func(client.ObjectKey) error) error {
	var problems []error
	for _, key := range keys {
		err := do(key)
		if err != nil && len(keys) > 1 {
			err = fmt.Errorf("%s: %w", key, err)
		}
		problems = append(problems, err)
	}
	return errors.Join(problems...)
}
