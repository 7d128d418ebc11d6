//go:build verify

package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"

	"github.com/IBM/sarama"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
)

// operator imitates Strimzi's User and Topic Operators. It only creates: changes to a resource that
// is Ready, and its deletion, have no effect.
type operator struct {
	client  dynamic.Interface
	kubectl stack.Kubectl
	brokers admin.Cluster
}

// reconcile calls create for each new resource of one kind, and marks it Ready.
func (o operator) reconcile(ctx context.Context, plural string, create func(context.Context, unstructured.Unstructured) error) error {
	kind := schema.GroupVersionResource{Group: "kafka.strimzi.io", Version: "v1", Resource: plural}
	resources := o.client.Resource(kind).Namespace(namespace)
	list, err := resources.List(ctx, metav1.ListOptions{LabelSelector: "strimzi.io/cluster=" + clusterName})
	if err != nil {
		return err
	}
	for _, item := range list.Items {
		if item.Object["status"] != nil {
			continue
		}
		if err := create(ctx, item); err != nil {
			return fmt.Errorf("%s %s: %w", item.GetKind(), item.GetName(), err)
		}
		item.Object["status"] = map[string]any{"conditions": []any{map[string]any{"type": "Ready", "status": "True"}}}
		if _, err := resources.UpdateStatus(ctx, &item, metav1.UpdateOptions{}); err != nil {
			return err
		}
	}
	return nil
}

// readSpec refuses unknown fields, so that nothing in a resource is silently left out of the test.
func readSpec(resource unstructured.Unstructured, into any) error {
	spec, _, err := unstructured.NestedMap(resource.Object, "spec")
	if err != nil {
		return err
	}
	return runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(spec, into, true)
}

func (o operator) createTopic(ctx context.Context, resource unstructured.Unstructured) error {
	var spec struct {
		Partitions int32          `json:"partitions"`
		Replicas   int16          `json:"replicas"`
		Config     map[string]any `json:"config"`
	}
	if err := readSpec(resource, &spec); err != nil {
		return err
	}
	topic := admin.Topic{Name: resource.GetName(), Partitions: spec.Partitions, Replicas: spec.Replicas, Config: map[string]string{}}
	for name, value := range spec.Config {
		topic.Config[name] = fmt.Sprint(value)
	}
	if err := o.brokers.CreateTopic(ctx, topic); !errors.Is(err, sarama.ErrTopicAlreadyExists) {
		return err
	}
	return nil
}

type userSpec struct {
	Authentication struct {
		Type string `json:"type"`
	} `json:"authentication"`
	Authorization struct {
		Type string `json:"type"`
		ACLs []acl  `json:"acls"`
	} `json:"authorization"`
}

type acl struct {
	Resource struct {
		Type string `json:"type"`
		Name string `json:"name"`
	} `json:"resource"`
	Operations []string `json:"operations"`
}

const userSecret = `
apiVersion: v1
kind: Secret
metadata: {name: %s, namespace: %s}
stringData: {password: %q, sasl.jaas.config: unused}
`

func (o operator) createUser(ctx context.Context, resource unstructured.Unstructured) error {
	var spec userSpec
	if err := readSpec(resource, &spec); err != nil {
		return err
	}
	if spec.Authentication.Type != "scram-sha-512" || spec.Authorization.Type != "simple" {
		return errors.New("only the authentication scram-sha-512 and the authorization simple are imitated")
	}
	user, password := resource.GetName(), rand.Text()
	for _, rule := range spec.Authorization.ACLs {
		if err := o.brokers.Allow(user, rule.Resource.Type, rule.Resource.Name, rule.Operations); err != nil {
			return err
		}
	}
	if err := o.brokers.SetScramUser(sarama.SASLTypeSCRAMSHA512, user, password); err != nil {
		return err
	}
	return o.kubectl.Apply(ctx, fmt.Sprintf(userSecret, user, namespace, password))
}
