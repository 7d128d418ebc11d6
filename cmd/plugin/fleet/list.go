package fleet

import (
	"context"
	"errors"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

// Scope is the set of namespaces in which the plugin looks for fleets.
type Scope struct {
	// Namespaces lists them. A single empty name stands for the whole cluster.
	Namespaces []string
	// Notes say why the user sees less than they may expect.
	Notes []string
}

// Scope decides where to look for fleets: in the namespace given with --namespace, and otherwise in
// the whole cluster. A user who may not list fleets cluster-wide gets the namespaces in which they
// may.
func (c *Cluster) Scope(ctx context.Context) (scope Scope, err error) {
	scope.Namespaces = []string{metav1.NamespaceAll}
	if c.NamespaceIsExplicit {
		scope.Namespaces[0] = c.Namespace
	}
	err = c.tryList(ctx, scope.Namespaces[0])
	if apierrors.IsForbidden(err) && !c.NamespaceIsExplicit {
		scope.Namespaces, err = c.visibleNamespaces(ctx)
		scope.Notes = []string{
			"You may not list fleets in the whole cluster. These are the fleets of: " + strings.Join(scope.Namespaces, ", ") + ".",
		}
	}
	if err != nil {
		return Scope{}, c.Explain(err)
	}
	return scope, nil
}

func (c *Cluster) tryList(ctx context.Context, namespace string) error {
	return c.Client.List(ctx, &v1beta1.OutboxRelayList{}, client.InNamespace(namespace), client.Limit(1))
}

var errNoVisibleNamespace = errors.New("you may not list fleets in the whole cluster, nor in any namespace that you can see: " +
	"add --namespace, or ask for the ClusterRole relayfleet-view")

// visibleNamespaces returns the namespaces in which the user may list fleets. It tries the
// context's namespace, and all others if the user may list namespaces.
func (c *Cluster) visibleNamespaces(ctx context.Context) ([]string, error) {
	names := []string{c.Namespace}
	if all, err := c.Kubernetes.CoreV1().Namespaces().List(ctx, metav1.ListOptions{}); err == nil {
		for i := range all.Items {
			names = append(names, all.Items[i].Name)
		}
	}
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	var tries errgroup.Group
	tries.SetLimit(10)
	for i := range names {
		tries.Go(func() error {
			err := c.tryList(ctx, names[i])
			if apierrors.IsForbidden(err) {
				names[i], err = "", nil
			}
			return err
		})
	}
	if err := tries.Wait(); err != nil {
		return nil, err
	}
	names = slices.DeleteFunc(names, func(name string) bool { return name == "" })
	if len(names) == 0 {
		return nil, errNoVisibleNamespace
	}
	return names, nil
}

// List reads the fleets of a scope that match the Selector.
func (c *Cluster) List(ctx context.Context, scope Scope) ([]v1beta1.OutboxRelay, error) {
	var all []v1beta1.OutboxRelay
	for _, namespace := range scope.Namespaces {
		var list v1beta1.OutboxRelayList
		err := c.Client.List(ctx, &list, client.InNamespace(namespace), client.MatchingLabelsSelector{Selector: c.Selector})
		if err != nil {
			return nil, c.Explain(err)
		}
		all = append(all, list.Items...)
	}
	return all, nil
}
