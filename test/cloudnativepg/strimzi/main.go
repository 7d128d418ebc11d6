//go:build verify

// Command strimzi stands in for Strimzi, whose operators no package registry has. It runs three
// real brokers that pods see as the Kafka "main" in the namespace "kafka", and gives them the
// users, ACLs and topics of that namespace's KafkaUsers and KafkaTopics.
//
// Its argument is an address of the host that pods can reach. It prints the addresses of a listener
// that needs no login, and runs until the file that KUBECONFIG names is removed.
package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

const (
	namespace   = "kafka"
	clusterName = "main"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: strimzi HOST")
		os.Exit(2)
	}
	if err := run(context.Background(), os.Args[1], os.Getenv("KUBECONFIG")); err != nil {
		service.Explain(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context, host, kubeconfig string) (err error) {
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return err
	}
	config.Timeout = 10 * time.Second
	client, err := dynamic.NewForConfig(config)
	if err != nil {
		return err
	}
	ca, err := authority.New("cluster-ca")
	if err != nil {
		return err
	}
	brokers, err := startBrokers(ctx, host, ca)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, brokers.Remove(ctx)) }()
	o := operator{client: client, kubectl: stack.Kubectl{Program: "kubectl", Kubeconfig: kubeconfig}, brokers: brokers.Admin()}
	_, port, err := net.SplitHostPort(brokers.ListenerAddresses("TLS")[0])
	if err != nil {
		return err
	}
	if err := o.kubectl.Apply(ctx, fmt.Sprintf(clusterObjects, namespace, clusterName, ca.PEM(), host, port)); err != nil {
		return err
	}
	fmt.Println(strings.Join(brokers.Addresses(), ","))

	for exists(kubeconfig) {
		if err := errors.Join(o.reconcile(ctx, "kafkausers", o.createUser), o.reconcile(ctx, "kafkatopics", o.createTopic)); err != nil {
			slog.Warn("reconciliation failed, will retry", "error", err)
		}
		time.Sleep(time.Second)
	}
	return nil
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

// startBrokers starts brokers that deny a user everything that no ACL allows.
func startBrokers(ctx context.Context, host string, ca *authority.Authority) (*kafka.Cluster, error) {
	certificate, err := ca.Issue(authority.Request{Hosts: []string{host, clusterName + "-kafka-bootstrap." + namespace + ".svc"}})
	if err != nil {
		return nil, err
	}
	return kafka.Start(ctx, kafka.Options{
		Count: 3, DieWithCaller: true, Progress: os.Stderr,
		Listeners: []kafka.Listener{{Name: "TLS", Host: host, Server: certificate, Mechanisms: []string{sarama.SASLTypeSCRAMSHA512}}},
		Settings: map[string]string{
			"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
			"super.users":           "User:ANONYMOUS",
		},
	})
}

// clusterObjects are the CA's Secret and the bootstrap Service, named as Strimzi names them.
const clusterObjects = `
apiVersion: v1
kind: Namespace
metadata: {name: %[1]s}
---
apiVersion: v1
kind: Secret
metadata: {name: %[2]s-cluster-ca-cert, namespace: %[1]s}
stringData: {ca.crt: %[3]q, ca.p12: unused, ca.password: unused}
---
apiVersion: v1
kind: Service
metadata: {name: %[2]s-kafka-bootstrap, namespace: %[1]s}
spec: {ports: [{name: tls, port: 9093}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: %[2]s-kafka-bootstrap, namespace: %[1]s, labels: {kubernetes.io/service-name: %[2]s-kafka-bootstrap}}
addressType: IPv4
endpoints: [{addresses: [%[4]s]}]
ports: [{name: tls, port: %[5]s}]
`
