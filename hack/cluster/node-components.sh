# shellcheck shell=bash
# The certificates, settings files and command lines of the node's components.
PAUSE_IMAGE=localhost/pause:1

# kubeadm_phase NODE ARGUMENTS...
kubeadm_phase() {
	cat >"$STATE/kubeadm.yaml" <<-EOF
		apiVersion: kubeadm.k8s.io/v1beta4
		kind: ClusterConfiguration
		kubernetesVersion: $("$KUBERNETES/kubeadm" version -o short)
		certificatesDir: "$STATE/pki"
		encryptionAlgorithm: ECDSA-P256
		networking: {serviceSubnet: $NET.2.0/24}
		---
		apiVersion: kubeadm.k8s.io/v1beta4
		kind: InitConfiguration
		nodeRegistration: {name: $1, criSocket: "unix:///run/containerd/containerd.sock"}
		localAPIEndpoint: {advertiseAddress: $NET.0.2, bindPort: 443}
	EOF
	quietly "$KUBERNETES/kubeadm" init phase "${@:2}" --config "$STATE/kubeadm.yaml"
}

write_certificates() {
	kubeadm_phase "$NAME" certs all
	kubeadm_phase "$NAME" kubeconfig all --kubeconfig-dir "$STATE"
	mv "$STATE/super-admin.conf" "$STATE/kubeconfig"
}

write_pause_image() {
	mkdir "$STATE/pause"
	cp "$RUNTIME/busybox" "$STATE/pause/sleep"
	write_image_archive "$STATE/pause" $PAUSE_IMAGE '{"Entrypoint": ["/sleep", "3650d"]}' "$STATE/images/pause.tar"
}

# write_worker_settings SUFFIX KUBELET_PORT FIRST_POD LAST_POD
write_worker_settings() {
	local worker=$STATE/worker$1 snapshotter=overlayfs
	mkdir -p "$worker/cni"
	kubeadm_phase "$NAME$1" kubeconfig kubelet --kubeconfig-dir "$worker"
	cat >"$worker/kubelet.yaml" <<-EOF
		apiVersion: kubelet.config.k8s.io/v1beta1
		kind: KubeletConfiguration
		port: $2
		healthzPort: 0
		authentication: {x509: {clientCAFile: "$STATE/pki/ca.crt"}}
		containerRuntimeEndpoint: unix:///run/containerd$1/containerd.sock
		cgroupRoot: /$NAME$1
		podLogsDir: /var/log/pods$1
		volumePluginDir: /var/lib/volume-plugins$1
		failCgroupV1: false
		failSwapOn: false
		makeIPTablesUtilChains: false
		resolvConf: ""
		# How long a changed Secret takes to reach a pod; a minute by default.
		syncFrequency: 2s
		# Images cannot be pulled again, and a full disk is the host's concern.
		imageGCHighThresholdPercent: 100
		evictionHard: {memory.available: 100Mi}
	EOF
	# The kernel refuses an overlay on top of another, such as a container's own root.
	[ "$(stat -f -c %T "$STATE")" != overlayfs ] || snapshotter=native
	cat >"$worker/containerd.toml" <<-EOF
		version = 2
		root = "$worker/containerd"
		state = "/run/containerd$1"
		disabled_plugins = ["io.containerd.internal.v1.opt"]
		[grpc]
		address = "/run/containerd$1/containerd.sock"
		[plugins."io.containerd.grpc.v1.cri"]
		sandbox_image = "$PAUSE_IMAGE"
		# Without CAP_SYS_RESOURCE a process may not lower its oom_score_adj.
		restrict_oom_score_adj = true
		containerd = {snapshotter = "$snapshotter"}
		cni = {bin_dir = "$RUNTIME", conf_dir = "$worker/cni"}
	EOF
	cat >"$worker/cni/pods.conflist" <<-EOF
		{"cniVersion": "0.4.0", "name": "$NAME$1", "plugins": [{"type": "bridge", "bridge": "pods", "isDefaultGateway": true,
		 "ipam": {"type": "host-local", "ranges": [[{"subnet": "$NET.1.0/24", "rangeStart": "$NET.1.$3", "rangeEnd": "$NET.1.$4"}]]}}]}
	EOF
}

# command_line COMPONENT sets COMMAND.
command_line() {
	local pki=$STATE/pki suffix=
	[[ $1 != *-second ]] || suffix=-second
	local worker=$STATE/worker$suffix
	case $1 in
	etcd) COMMAND=(etcd --data-dir "$STATE/etcd" --unsafe-no-fsync) ;;
	kube-apiserver)
		COMMAND=(kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address "$NET.0.2" --secure-port 443
			--service-cluster-ip-range "$NET.2.0/24" --authorization-mode "Node,RBAC" --enable-admission-plugins NodeRestriction
			--client-ca-file "$pki/ca.crt" --tls-cert-file "$pki/apiserver.crt" --tls-private-key-file "$pki/apiserver.key"
			--kubelet-client-certificate "$pki/apiserver-kubelet-client.crt" --kubelet-client-key "$pki/apiserver-kubelet-client.key"
			--kubelet-preferred-address-types InternalIP --service-account-issuer https://kubernetes.default.svc
			--service-account-key-file "$pki/sa.pub" --service-account-signing-key-file "$pki/sa.key")
		;;
	kube-controller-manager) # Its default rate limit costs 4 s at each start.
		COMMAND=(kube-controller-manager --kubeconfig "$STATE/controller-manager.conf" --leader-elect=false --secure-port 0
			--kube-api-qps 1000 --kube-api-burst 1000 --flex-volume-plugin-dir /var/lib/volume-plugins
			--use-service-account-credentials --root-ca-file "$pki/ca.crt" --service-account-private-key-file "$pki/sa.key")
		;;
	kube-scheduler) COMMAND=(kube-scheduler --kubeconfig "$STATE/scheduler.conf" --leader-elect=false --secure-port 0) ;;
	containerd | containerd-second) COMMAND=(containerd --config "$worker/containerd.toml") ;;
	kubelet | kubelet-second)
		COMMAND=(kubelet --config "$worker/kubelet.yaml" --kubeconfig "$worker/kubelet.conf" --root-dir "/var/lib/kubelet$suffix"
			--cert-dir "$worker/pki" --hostname-override "$NAME$suffix" --node-ip "$NET.0.2")
		;;
	*) die "there is no component $1." ;;
	esac
}
