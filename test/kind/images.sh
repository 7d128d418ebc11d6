# shellcheck shell=bash
# Stand-ins for kind's node image and for golang, made of packages, so that the test needs no registry.
# The node has a real control plane, kubelet and containerd, and neither DNS nor kube-proxy.

download_image_parts() {
	local kind
	mkdir -p "$WORK"
	[ -f "$WORK/debian.tar" ] || step "bootstrap Debian" "2 min" bootstrap_debian
	# kubeadm passes flags that the packaged etcd 3.4 does not know.
	[ -f "$WORK/etcd" ] || (use_test_flags && step "compile etcd" "1 min" compile -C hack/tools/kubernetes build -o "$WORK/etcd" go.etcd.io/etcd/server/v3)
	kind=$("$(hack/fetch kind)/kind" version -q)
	ln -sfn "$(go -C / mod download -json "sigs.k8s.io/kind@v$kind" | jq -r .Dir)/images/base/files" "$WORK/kind-files"
	# To verify the pinned toolchain without a network, Go needs the state of the checksum database, which it keeps in GOPATH.
	for module in . hack/licences; do
		GOTOOLCHAIN=auto GOPATH=$WORK/go GOMODCACHE=$WORK/go/pkg/mod GOFLAGS=-modcacherw go -C $module mod download
	done
}

# The images get the host's own release of Debian or Ubuntu, whose libraries the packaged programs need.
bootstrap_debian() {
	local system=$WORK/debian release mirror
	release=$(. /etc/os-release && echo "$VERSION_CODENAME")
	mirror=$(system_mirror "$release")
	rm -rf "$system"
	quietly unshare --mount debootstrap --variant=minbase --include=systemd,systemd-sysv,dbus,iptables,iproute2,socat,kmod,jq,procps \
		"$release" "$system" ${mirror:+"$mirror"}
	tar -C "$system" --exclude ./var/cache/apt --exclude ./var/lib/apt --exclude=./usr/share/{doc,locale} -cf "$system.partial" .
	mv "$system.partial" "$system.tar" && rm -rf "$system"
}

# system_mirror RELEASE skips the repositories of other vendors. It prints nothing if apt uses a list of mirrors, as on
# GitHub's runners: debootstrap cannot read such a list, and has a default.
system_mirror() {
	apt-get indextargets --format '$(ORIGIN) $(REPO_URI)' "Release: $1" | awk '/^(Debian|Ubuntu) http/ && !found++ { print $2 }'
}

import_node_image() {
	local node=$WORK/docker/node kubernetes runtime
	kubernetes=$(hack/fetch kubernetes) runtime=$(hack/fetch containerd)
	mkdir -p "$node"/{etc/{kubernetes/manifests,cni/net.d},kind/manifests,opt/cni/bin}
	tar -C "$node" -xf "$WORK/debian.tar"
	cp -r --no-preserve=mode "$WORK"/kind-files/{etc,kind,usr} "$node"
	chmod 755 "$node"/{usr/local,kind}/bin/*
	cp "$kubernetes"/kube{let,adm,ctl} "$node/usr/bin"
	cp "$runtime"/{containerd,containerd-shim-runc-v2,ctr,runc} "$node/usr/local/bin"
	cp "$runtime"/{bridge,host-local,loopback} "$node/opt/cni/bin"
	"$kubernetes/kubeadm" version -o short >"$node/kind/version"
	write_control_plane_image
	configure_node
	tar -C "$node" -c . | quietly docker import --change 'ENV container=docker' \
		--change 'ENTRYPOINT ["/usr/local/bin/entrypoint", "/sbin/init"]' - "$KIND_IMAGE"
}

# One image under all the names that kubeadm and containerd ask for.
write_control_plane_image() {
	local layer=$WORK/docker/layer names
	mkdir -p "$layer"/{usr/local/bin,tmp}
	cp "$kubernetes"/kube-{apiserver,controller-manager,scheduler} "$WORK/etcd" "$runtime/busybox" "$layer/usr/local/bin"
	printf '#!/usr/local/bin/busybox sh\nexec busybox sleep 3650d\n' | install /dev/stdin "$layer/idle"
	cp "$layer/idle" "$layer/usr/local/bin/kube-proxy"
	# The packaged programs need the system's loader.
	ldd /bin/sh | grep -o '/lib[^ ]*' | xargs cp --parents -t "$layer"
	names=$("$kubernetes/kubeadm" config images list --kubernetes-version "$(<"$node/kind/version")" &&
		sed -n 's/ *sandbox_image = "\(.*\)"/\1/p' "$node/etc/containerd/config.toml")
	write_image_archive "$layer" "${names//$'\n'/\", \"}" '{"Entrypoint": ["/idle"], "Env": ["PATH=/usr/local/bin"]}' "$node/kind/images.tar"
}

configure_node() {
	local units=$node/etc/systemd/system name
	# These units and settings would act on the whole machine.
	rm -f "$units"/*.wants/* "$node"/lib/systemd/system/{multi-user,local-fs}.target.wants/* "$node"/usr/lib/sysctl.d/*
	chroot "$node" systemctl --root / --quiet mask systemd-{binfmt,tmpfiles-setup}.service
	echo ReadKMsg=no >>"$node/etc/systemd/journald.conf"
	sed -i 's|^OOMScoreAdjust=.*|ExecStartPost=/usr/local/bin/ctr --namespace k8s.io images import --no-unpack /kind/images.tar|' "$units/containerd.service"
	sed -i '/base_runtime_spec/d; s/restrict_oom_score_adj = false/restrict_oom_score_adj = true/' "$node/etc/containerd/config.toml"
	cat >"$units/api-address.service" <<-EOF
		[Service]
		ExecStartPre=ip address add 10.96.0.1/32 dev lo scope host
		ExecStart=socat TCP-LISTEN:443,bind=10.96.0.1,fork TCP:127.0.0.1:6443
		[Install]
		WantedBy=multi-user.target
	EOF
	chroot "$node" systemctl --root / --quiet enable {kubelet,containerd,undo-mount-hacks,api-address}.service
	cat >"$node/etc/cni/net.d/pods.conflist" <<-EOF
		{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "bridge", "isDefaultGateway": true, "ipMasq": true,
		 "ipam": {"type": "host-local", "subnet": "10.244.0.0/24"}}]}
	EOF
	for name in cni storage; do
		printf 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: no-%s}\n' $name >"$node/kind/manifests/default-$name.yaml"
	done
}

# Its flags shorten the compilation; the test is about the Dockerfile.
import_golang_image() {
	local golang=$WORK/docker/golang
	mkdir -p "$golang/root" "$WORK/go/pkg/sumdb"
	tar -C "$golang" -xf "$WORK/debian.tar"
	cp -rL "$(go env GOROOT)" "$golang/usr/local/go"
	(cd "$WORK" && cp -r --parents go/pkg/{mod/cache,sumdb} "$golang/root")
	tar -C "$golang" -c . | quietly docker import --change 'ENV PATH=/usr/local/go/bin:/usr/bin:/bin GOTOOLCHAIN=local GOPROXY=off' \
		--change 'ENV GOGC=400 GOFLAGS="-tags=nomanager -gcflags=all=-l"' - "$(grep -o 'golang:[0-9.]*' Dockerfile)"
}
