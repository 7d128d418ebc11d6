# shellcheck shell=bash
# Services and DNS for the single node, which has neither by itself. CloudNativePG needs both.
SERVICES=$CACHE/programs/kube-proxy-1.34.3-coredns-1.8.4
SERVICE_RANGE=10.250.2.0/24 POD_RANGE=10.250.1.0/24 NODE_ADDRESS=10.250.0.2 POD_GATEWAY=10.250.1.1

download_services() { from_conda "$SERVICES" kubernetes-node=1.34.3 coredns=1.8.4; }

# start_service PROGRAM ARGUMENTS... starts a process that ends with the node.
start_service() { in_node setsid -f "$SERVICES/bin/$1" "${@:2}" </dev/null &>"$STATE/log/$1"; }

start_services() {
	# Without this module, a reply from pod to pod crosses the bridge without getting its Service's address back.
	[ -d /proc/sys/net/bridge ] || modprobe br_netfilter
	# The API server calls webhooks through their Service, and the test's application on the host
	# calls the database through its Service. Both routes go with the node.
	in_node ip route add $SERVICE_RANGE dev pods
	ip route add $SERVICE_RANGE via $NODE_ADDRESS
	# With zeros, kube-proxy leaves the host's conntrack settings alone.
	start_service kube-proxy --kubeconfig "$KUBECONFIG" --hostname-override relayfleet --proxy-mode nftables --cluster-cidr $POD_RANGE \
		--oom-score-adj 0 --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0

	printf '%s\n' '. {' "bind $POD_GATEWAY" 'kubernetes cluster.local {' "kubeconfig \"$KUBECONFIG\"" '}' '}' >"$WORK/Corefile"
	start_service coredns -conf "$WORK/Corefile"
	printf '%s\n' "clusterDNS: [$POD_GATEWAY]" 'clusterDomain: cluster.local' >>"$STATE/worker/kubelet.yaml"
	hack/cluster/cluster stop kubelet
	hack/cluster/cluster start kubelet
}
