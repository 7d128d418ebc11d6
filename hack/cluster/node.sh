# shellcheck shell=bash
# Kubernetes as plain processes in network, mount and process namespaces of their own. When the node's first process
# ends, the kernel ends all others and drops their mounts. A machine has one such node.
. "$ROOT/hack/cluster/node-components.sh"
. "$ROOT/hack/image/archive.sh"

NAME=relayfleet # of the node, its network namespace and its cgroup
NET=10.250      # .0.1 host, .0.2 node, .1.0/24 pods, .2.0/24 services
RUN=/run/$NAME
USUAL_START="15 s"
# A proxy for downloads must not get the requests to the API server.
export NO_PROXY=$NET.0.0/22,${NO_PROXY:-${no_proxy:-}}

alive() { [ -n "$(ip netns pids $NAME 2>/dev/null)" ]; }
owned() { [ "$(readlink $RUN/state)" = "$STATE" ]; }
in_node() { nsenter --target "$(<$RUN/init)" --net --mount --pid "$@"; }
ctr() { in_node "$RUNTIME/ctr" --address "/run/containerd$1/containerd.sock" --namespace k8s.io "${@:2}"; }
running() { [ -s "$STATE/pid/$1" ] && in_node test -e "/proc/$(<"$STATE/pid/$1")"; }
wait_for() { await 120 "${@:2}" || { do_logs "$1" >&2 && die "$1 did not become ready; its log is above. The demo also runs with CLUSTER=none."; }; }

check() {
	node_is_possible || die "CLUSTER=node needs root on a Debian-like system, with the right to make namespaces. Leave CLUSTER unset."
	case $CACHE in /run/* | /var/lib/* | /var/log/*) die "the node hides $CACHE. Set RELAYFLEET_CACHE to a folder outside /run, /var/lib and /var/log." ;; esac
	# A node whose checkout or state was deleted has no owner left, and is replaced.
	if alive && ! owned && [ -d $RUN/checkout ] && [ -d $RUN/state ]; then
		die "this machine's node belongs to another checkout or cache. The demo also runs with CLUSTER=none. To end that node:" \
			"RELAYFLEET_CACHE=$(realpath $RUN/state/../..) make -C $(readlink $RUN/checkout) cluster-down"
	fi
}

fetch() {
	local folders
	folders=$("$ROOT/hack/fetch" kubernetes containerd)
	KUBERNETES=${folders%$'\n'*} RUNTIME=${folders#*$'\n'}
	KUBECTL=$KUBERNETES/kubectl
	has ip || install_packages iproute2
}

healthy() {
	local file
	owned && alive && ip link show $NAME-host || return
	for file in "$STATE"/pid/*; do running "${file##*/}" || return; done
	kubectl get --raw /readyz
}

describe() { printf '%s\n' "KUBECONFIG=$STATE/kubeconfig" "LISTEN=$NET.0.1" "POD_HOST=$NET.0.1"; }

create() {
	clear_machine
	mkdir -p $RUN "$STATE"/{log,pid,images}
	ln -s "$STATE" $RUN/state && ln -s "$ROOT" $RUN/checkout
	create_network
	create_namespaces
	enable_cgroup_controllers
	write_certificates
	do_start etcd
	do_start kube-apiserver
	write_pause_image
	wait_for kube-apiserver grep -q 'Serving securely' "$STATE/log/kube-apiserver"
	wait_for kube-apiserver kubectl get --raw /readyz
	do_start kube-controller-manager
	do_start kube-scheduler
	# The API server asks kubelets for logs as a member of this group.
	quietly kubectl create clusterrolebinding kubeadm:cluster-admins --clusterrole cluster-admin --group kubeadm:cluster-admins
	add_worker "" 10250 2 127
	wait_for kube-controller-manager kubectl get serviceaccount default
}

# The node has no default route: pods reach the host's end of the link and nothing beyond it.
create_network() {
	[ -z "$(ip route show root $NET.0.0/22)" ] || die "this machine uses addresses of $NET.0.0/22, which the node needs. Use CLUSTER=kind or CLUSTER=none."
	ip -batch - <<-EOF
		netns add $NAME
		link add $NAME-host up type veth peer name uplink netns $NAME
		address add $NET.0.1/30 dev $NAME-host
		route add $NET.1.0/24 via $NET.0.2
	EOF
	# The API server's Service address is local, as there is no kube-proxy. A bridge without a fixed MAC address changes it
	# when a pod goes, which cuts the others off.
	ip -n $NAME -batch - <<-EOF
		link set lo up
		address add $NET.2.1/32 dev lo
		link set uplink up
		address add $NET.0.2/30 dev uplink
		link add pods up address 02:00:0a:fa:01:01 type bridge
		address add $NET.1.1/24 dev pods
	EOF
}

create_namespaces() {
	local folder setting
	# The first process notes its ID as the host sees it, then only reaps orphans.
	setsid -f nsenter --net=/run/netns/$NAME unshare --mount --pid --fork --kill-child bash -c \
		'cd /; read -r pid _ </proc/self/stat; mount -t proc proc /proc && echo $pid >$0; sleep infinity & wait' $RUN/init \
		</dev/null &>"$STATE/log/init"
	wait_for init test -s $RUN/init
	in_node mount --make-rshared /
	# Components write to these folders and kernel settings whatever they are told. They get copies, not the host's.
	for folder in /run /var/lib /var/log; do in_node mount -t tmpfs tmpfs $folder; done
	for setting in vm/{overcommit_memory,panic_on_oom} kernel/{panic,panic_on_oops,keys/root_max{keys,bytes}}; do
		in_node sh -c '[ ! -e $0 ] || { cat $0 >$1 && mount --bind $1 $0; }' "/proc/sys/$setting" "/run/${setting##*/}"
	done
}

cgroup_roots() {
	if [ -e /sys/fs/cgroup/cgroup.controllers ]; then echo /sys/fs/cgroup; else find /sys/fs/cgroup -mindepth 1 -maxdepth 1 -type d; fi
}

# With cgroups v2 the kubelet refuses a cgroup that lacks a controller, and names it.
enable_cgroup_controllers() {
	local controller file=/sys/fs/cgroup/cgroup.subtree_control
	[ -e $file ] || return 0
	for controller in cpu cpuset hugetlb memory pids; do echo "+$controller" 2>/dev/null >$file || true; done
}

# add_worker SUFFIX KUBELET_PORT FIRST_POD LAST_POD starts a kubelet with a containerd of its own.
add_worker() {
	local root archive
	for root in $(cgroup_roots); do mkdir -p "$root/$NAME$1"; done
	write_worker_settings "$@"
	do_start "containerd$1"
	wait_for "containerd$1" ctr "$1" version
	for archive in "$STATE"/images/*; do quietly ctr "$1" images import --no-unpack "$archive"; done
	do_start "kubelet$1"
	wait_for "kubelet$1" kubectl wait --for condition=Ready "node/$NAME$1" --timeout 5s
}

remove() { if owned; then clear_machine; fi; }

kill_node() { ip netns pids $NAME | xargs -r kill -KILL; ! alive; }

clear_machine() {
	local root cgroup
	await 60 kill_node || die "processes of the node do not end. See 'ip netns pids $NAME'."
	ip link delete $NAME-host 2>/dev/null || true
	ip netns delete $NAME 2>/dev/null || true
	for root in $(cgroup_roots); do
		for cgroup in "$root/$NAME"{,-second}; do
			[ ! -d "$cgroup" ] || await 60 find "$cgroup" -depth -type d -delete || die "processes are left in $cgroup."
		done
	done
	rm -rf $RUN
}

need_node() { { owned && alive; } || die "the cluster is stopped. 'make cluster' replaces it."; }
joined() { [ -e "$STATE/pid/kubelet-second" ]; }

do_join() {
	need_node
	joined || step "add a second node" "5 s" add_worker -second 10260 128 254
}

# The archive is kept for a node that joins later.
do_load() {
	local archive=$STATE/images/${1##*/}
	need_node
	cp "$1" "$archive"
	quietly ctr "" images import --no-unpack "$archive"
	! joined || quietly ctr -second images import --no-unpack "$archive"
}

do_kill() {
	need_node
	ctr "" tasks kill --signal SIGKILL "${1:?name a container}" || { joined && ctr -second tasks kill --signal SIGKILL "$1"; }
}

do_start() {
	need_node
	command_line "${1:?name a component}"
	running "$1" || PATH=$KUBERNETES:$RUNTIME:$PATH in_node setsid -f \
		sh -c 'echo $$ >"$0"; exec "$@"' "$STATE/pid/$1" "${COMMAND[@]}" </dev/null &>>"$STATE/log/$1"
}

do_stop() {
	need_node
	running "${1:?name a component}" || die "$1 does not run."
	in_node sh -c 'kill -KILL $0; while [ -e /proc/$0 ]; do sleep 0.05; done' "$(<"$STATE/pid/$1")"
}

do_logs() { if (($#)); then tail -n 30 "$STATE/log/$1"; else tail -n 10 "$STATE"/log/*; fi; }
