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
	c.succeeds("hack/cluster/cluster type", "Start Docker.\nnone\n")
	c.fake("bin/docker", "echo name=rootless")
	c.succeeds("hack/cluster/cluster type", "Use another engine.\nnone\n")
	c.fake("bin/docker", "exit 0")
	c.succeeds("hack/cluster/cluster type", "kind\n")
}

func TestRootlessPodmanCountsAsNoDocker(t *testing.T) {
	c := newCheckout(t)
	const refused = "Use another engine.\nnone\n"
	for answer, want := range map[string]string{"echo true": refused, "exit 125": refused, "echo false": "kind\n"} {
		c.fake("bin/docker", `case $* in info) ;; *.Host.Security.Rootless*) `+answer+` ;; *) exit 125 ;; esac`)
		c.succeeds("hack/cluster/cluster type", want)
	}
}

func TestPodsOfDockerDesktopReachTheHostByName(t *testing.T) {
	c := newCheckout(t)
	c.serveReleases()
	c.fake("bin/docker", "echo Docker Desktop")
	c.succeeds("make cluster", "LISTEN=127.0.0.1\nPOD_HOST=host.docker.internal\n")
}

func TestUserOutsideDockersGroupIsToldToJoinIt(t *testing.T) {
	c := newCheckout(t)
	c.fake("bin/docker", "echo permission denied while trying to connect >&2; exit 1")
	const advice = "sudo usermod -aG docker"
	c.succeeds("hack/cluster/cluster type", advice)
	c.fails("make cluster CLUSTER=kind", advice)
	c.fails(`. hack/lib.sh; install -D <(echo kind) "$CACHE/clusters/$CHECKOUT_ID/type"; make cluster-down`, advice)
}

func TestKindGetsTheImageThroughAPipe(t *testing.T) {
	c := newCheckout(t)
	c.fake("bin/kind", `[ -p "$3" ] && cat "$3" >loaded`)
	c.write("image.tar", "layers")
	c.succeeds(". hack/lib.sh; . hack/cluster/kind.sh; KIND=kind do_load image.tar; cat loaded", "layers")
}
