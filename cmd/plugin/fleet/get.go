package fleet

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

// Get reads one fleet. If the stored object cannot be decoded, the result has no spec, and
// Summarize says why.
func (c *Cluster) Get(ctx context.Context, key client.ObjectKey) (*v1beta1.OutboxRelay, error) {
	relay := &v1beta1.OutboxRelay{}
	err := c.Client.Get(ctx, key, relay)
	if err == nil {
		return relay, nil
	}
	_, isRefusal := errors.AsType[*apierrors.StatusError](err)
	if _, isTransport := errors.AsType[*url.Error](err); !isRefusal && !isTransport {
		// Decoding has failed. Retry as a list, which returns a placeholder for an undecodable
		// object.
		if found, _ := c.named(ctx, key.Namespace, key.Name); len(found) == 1 {
			return &found[0], nil
		}
	}
	return nil, c.explainFleet(ctx, key, err)
}

func (c *Cluster) named(ctx context.Context, namespace, name string) ([]v1beta1.OutboxRelay, error) {
	var list v1beta1.OutboxRelayList
	err := c.Client.List(ctx, &list, client.InNamespace(namespace), client.MatchingFields{metav1.ObjectNameField: name})
	return list.Items, err
}

// explainFleet rewords the error of a request for one fleet. If another namespace has a fleet of
// that name, the message points there.
func (c *Cluster) explainFleet(ctx context.Context, key client.ObjectKey, err error) error {
	var sentence string
	switch {
	case apierrors.IsNotFound(err) && !isKindMissing(err):
		sentence = fmt.Sprintf("there is no fleet %q in namespace %q", key.Name, key.Namespace)
	case apierrors.IsForbidden(err) && !c.NamespaceIsExplicit:
		sentence = c.Explain(err).Error()
	default:
		return c.Explain(err)
	}
	switch others := c.otherNamespacesWith(ctx, key); {
	case len(others) == 0:
	case c.NamespaceIsInName:
		sentence += "; to use the fleet of that name elsewhere, write " + strings.Join(others, "/"+key.Name+" or ") + "/" + key.Name
	default:
		sentence += "; to use the fleet of that name elsewhere, add -n " + strings.Join(others, " or -n ")
	}
	return explainedError{sentence, err}
}

// otherNamespacesWith returns the other namespaces that have a fleet of this name. It ignores
// errors, because the result is only a hint.
func (c *Cluster) otherNamespacesWith(ctx context.Context, key client.ObjectKey) (namespaces []string) {
	found, err := c.named(ctx, metav1.NamespaceAll, key.Name)
	if apierrors.IsForbidden(err) {
		visible, _ := c.visibleNamespaces(ctx)
		for _, namespace := range visible {
			more, _ := c.named(ctx, namespace, key.Name)
			found = append(found, more...)
		}
	}
	for i := range found {
		if found[i].Namespace != key.Namespace {
			namespaces = append(namespaces, found[i].Namespace)
		}
	}
	return namespaces
}
