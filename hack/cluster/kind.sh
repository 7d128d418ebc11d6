# shellcheck shell=bash
# A cluster in Docker, made by kind. KIND_IMAGE names another node image.
NAME=relayfleet-$CHECKOUT_ID
NODE=$NAME-control-plane
USUAL_START="40 s, plus the node image's download"

check() { docker_is_usable || die "a kind cluster needs Docker. $(docker_advice) The demo also runs with CLUSTER=none."; }

fetch() {
	local folders
	folders=$("$ROOT/hack/fetch" kind kubectl)
	KIND=${folders%$'\n'*}/kind KUBECTL=${folders#*$'\n'}/kubectl
}

healthy() { [ "$(docker inspect -f '{{.State.Status}}' "$NODE")" = running ] && kubectl get --raw /readyz; }

create() {
	remove # A node whose state was deleted with the cache still has the name.
	# With the default of a minute, tests would wait that long for every changed Secret.
	cat >"$STATE/kind.yaml" <<-EOF
		kind: Cluster
		apiVersion: kind.x-k8s.io/v1alpha4
		kubeadmConfigPatches: ['{"kind": "KubeletConfiguration", "syncFrequency": "2s"}']
	EOF
	"$KIND" create cluster --name "$NAME" --config "$STATE/kind.yaml" --kubeconfig "$STATE/kubeconfig" \
		--image "${KIND_IMAGE:-kindest/node:v1.34.3}" --wait 3m &>"$STATE/kind.log" && return
	grep -i '^error' "$STATE/kind.log" >&2 || true
	die "kind could not create the cluster; see $STATE/kind.log. If its node image cannot be pulled, check the network or set KIND_IMAGE."
}

describe() {
	local gateway
	echo "KUBECONFIG=$STATE/kubeconfig"
	if [[ $(docker info -f '{{.OperatingSystem}}') = "Docker Desktop"* ]]; then
		# Its containers run in a virtual machine, which forwards this name to the host's loopback.
		printf '%s\n' LISTEN=127.0.0.1 POD_HOST=host.docker.internal
	else
		gateway=$(docker inspect -f '{{range .NetworkSettings.Networks}}{{.Gateway}}{{end}}' "$NODE")
		printf '%s\n' "LISTEN=$gateway" "POD_HOST=$gateway"
	fi
}

remove() { ! docker inspect "$NODE" &>/dev/null || quietly docker rm -fv "$NODE"; }

# kind hands the open archive to Docker, which as a snap can read a pipe, but no file in the cache.
do_load() {
	local archive=${1:?name an archive}
	quietly "$KIND" load image-archive /dev/stdin --name "$NAME" < <(cat "$archive")
}

do_kill() { docker exec "$NODE" ctr --namespace k8s.io tasks kill --signal SIGKILL "${1:?name a container}"; }

do_logs() {
	case ${1:-kubelet} in
	kubelet | containerd) docker exec "$NODE" journalctl --no-pager --lines 30 --unit "${1:-kubelet}" ;;
	*) docker exec "$NODE" sh -c 'tail -n 30 /var/log/containers/"$0"-*.log' "$1" ;;
	esac
}
