// Package fleet reads and changes fleets with the user's own permissions, for the kubectl plugin's
// commands and web page. It never shows the content of a Secret. Its errors are worded so that they
// can be shown to users as they are.
package fleet

import (
	"errors"
	"fmt"
	"net/http"
	"os"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/controllers/decoding"
)

// Cluster is a connection to the Kubernetes API server, with the user's credentials.
type Cluster struct {
	// Client is the client for OutboxRelay and OutboxReplay, and needs no API discovery. Kubernetes
	// is the client for the built-in kinds.
	Client     client.WithWatch
	Kubernetes kubernetes.Interface
	Config     *rest.Config
	// Namespace is that of --namespace, or else of the kubeconfig's context.
	Namespace string
	// NamespaceIsExplicit is set if the user has named the namespace. NamespaceIsInName is also set
	// if they wrote it as NAMESPACE/NAME.
	NamespaceIsExplicit, NamespaceIsInName bool
	// Selector limits the fleets that are listed and watched.
	Selector labels.Selector
	// DryRunsPatches makes the API server validate the changes of a fleet without storing them.
	DryRunsPatches bool
	// Context is the name of the kubeconfig's context, or empty inside a pod.
	Context string

	clock serverClock
}

var errNoKubeconfig = errors.New("no kubeconfig names a cluster: set KUBECONFIG, or add --kubeconfig FILE")

// Connect reads the kubeconfig. It sends no request.
func Connect(rules *clientcmd.ClientConfigLoadingRules, overrides *clientcmd.ConfigOverrides) (*Cluster, error) {
	kubeconfig := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, overrides)
	config, err := kubeconfig.ClientConfig()
	if clientcmd.IsEmptyConfig(err) {
		return nil, errNoKubeconfig
	}
	if err != nil {
		return nil, fmt.Errorf("the kubeconfig cannot be used: %w", err)
	}
	c, err := New(config)
	if err != nil {
		return nil, err
	}
	c.Context = overrides.CurrentContext
	if c.Context == "" {
		raw, _ := kubeconfig.RawConfig() // ClientConfig has loaded it.
		c.Context = raw.CurrentContext
	}
	c.Namespace, c.NamespaceIsExplicit, err = kubeconfig.Namespace()
	return c, err
}

// New makes the clients. It sends no request.
func New(config *rest.Config) (c *Cluster, err error) {
	c = &Cluster{Config: rest.CopyConfig(config), Namespace: "default", Selector: labels.Everything()}
	c.Config.QPS, c.Config.Burst, c.Config.UserAgent = 50, 100, "kubectl-relayfleet"
	c.Config.WarningHandler = rest.NewWarningWriter(os.Stderr, rest.WarningWriterOptions{Deduplicate: true})
	c.Config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return timeoutTransport{clockTransport{next, &c.clock}, answerTimeout}
	})
	scheme, mapper := runtime.NewScheme(), meta.NewDefaultRESTMapper(nil)
	if err := v1beta1.AddToScheme(scheme); err != nil {
		return nil, err
	}
	for kind, resource := range map[string]string{"OutboxRelay": "outboxrelays", "OutboxReplay": "outboxreplays"} {
		version := v1beta1.GroupVersion
		plural, singular := version.WithResource(resource), version.WithResource(resource[:len(resource)-1])
		mapper.AddSpecific(version.WithKind(kind), plural, singular, meta.RESTScopeNamespace)
	}
	tolerant := rest.CopyConfig(c.Config)
	tolerant.Wrap(decoding.Transport)
	c.Client, err = client.NewWithWatch(tolerant, client.Options{Scheme: scheme, Mapper: mapper, FieldOwner: FieldManager})
	if err != nil {
		return nil, fmt.Errorf("the kubeconfig cannot be used: %w", err)
	}
	c.Kubernetes, err = kubernetes.NewForConfig(c.Config)
	return c, err
}

// FieldManager is the plugin's name in metadata.managedFields. It must not begin with "kubectl",
// because Flux takes over the fields of such managers and then removes them.
const FieldManager = "relayfleet-plugin"
