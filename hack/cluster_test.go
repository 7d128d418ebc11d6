package hack

import "testing"

func TestMakeForwardsClusterType(t *testing.T) {
	c := newCheckout(t)
	for choice, message := range map[string]string{
		"kind":     "Start Docker",
		"node":     "CLUSTER=node needs root on a Debian-like system",
		"existing": "Missing: KUBECONFIG IMAGE DATABASE_URL BROKERS.",
		"minikube": "CLUSTER=minikube is unknown",
	} {
		c.fails("CLUSTER="+choice+" make cluster", message)
		c.fails("make cluster CLUSTER="+choice, message)
	}
}

func TestKindNeedsRootfulDocker(t *testing.T) {
	c := newCheckout(t)
	c.fake("bin/docker", "exit 1")
	c.succeeds("hack/cluster/cluster type", "Start it to get a cluster.\nnone\n")
	c.fake("bin/docker", "echo name=rootless")
	c.succeeds("hack/cluster/cluster type", "\nnone\n")
	c.fake("bin/docker", "exit 0")
	c.succeeds("hack/cluster/cluster type", "kind\n")
}

func TestPodsOfDockerDesktopReachTheHostByName(t *testing.T) {
	c := newCheckout(t)
	c.serveReleases()
	c.fake("bin/docker", "echo Docker Desktop")
	c.succeeds("make cluster", "LISTEN=127.0.0.1\nPOD_HOST=host.docker.internal\n")
}
