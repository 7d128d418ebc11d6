# shellcheck shell=bash
# The CloudNativePG operator, compiled from its unmodified source, with images and volumes for it.
CLOUDNATIVEPG=$CACHE/programs/cloudnativepg
POSTGRESQL=$CACHE/programs/postgresql-with-clients-18.4
POSTGRES_UID=26 # CloudNativePG's default

download_postgresql() { from_conda "$POSTGRESQL" postgresql=18.4; }

compile_cloudnativepg() {
	compile_quickly k8s.io/... sigs.k8s.io/... github.com/...
	compile -C hack/tools/cloudnativepg build -buildvcs=false -o "$CLOUDNATIVEPG/" tool
}

# load_image FOLDER NAME CONFIG
load_image() {
	write_image_archive "$1" "$2" "$3" "$1.tar"
	hack/cluster/cluster load "$1.tar"
	rm -r "$1" "$1.tar"
}

# The operator looks for its own program under /operator, once for each architecture.
load_operator_image() {
	local image=$WORK/operator
	install -D "$CLOUDNATIVEPG/manager" "$image/operator/manager_$ARCH"
	ln -s "operator/manager_$ARCH" "$image/manager"
	load_image "$image" localhost/cloudnativepg:1 '{"User": "65532:65532"}'
}

# conda-forge's PostgreSQL has its folder compiled in, and takes only the C library from the system.
load_postgresql_image() {
	local image=$WORK/postgresql busybox libc
	busybox=$(hack/fetch containerd)/busybox
	libc=$(ldd /bin/sh | awk '$1 == "libc.so.6" { print $3 }')
	mkdir -p "$image"/{bin,etc,tmp} "$image$POSTGRESQL"
	cp -a "$POSTGRESQL"/{bin,lib,share} "$image$POSTGRESQL"
	cp --parents --dereference "${libc%/*}"/lib{c.so.6,m.so.6,dl.so.2,pthread.so.0,resolv.so.2,rt.so.1,util.so.1} \
		"$(ldd /bin/sh | awk '$1 ~ /^\/.*ld-linux/ { print $1 }')" "$image"
	cp "$busybox" "$image/bin"
	"$busybox" --list | grep -vx busybox | xargs -I {} ln -s busybox "$image/bin/{}"
	echo "postgres:x:$POSTGRES_UID:$POSTGRES_UID::/var/lib/postgresql:/bin/sh" >"$image/etc/passwd"
	load_image "$image" localhost/postgresql:18 "{\"User\": \"$POSTGRES_UID\", \"Env\": [\"PATH=$POSTGRESQL/bin:/bin\"]}"
}

# The node has no provisioner. Its /var/lib is in memory, whatever capacity a volume claims to have.
create_volumes() {
	local name
	apply -f - <<-EOF
		apiVersion: storage.k8s.io/v1
		kind: StorageClass
		metadata: {name: local, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
		provisioner: kubernetes.io/no-provisioner
	EOF
	for name in volume-{1..6}; do
		in_node install -d -o $POSTGRES_UID -g $POSTGRES_UID "/var/lib/$name"
		cat <<-EOF
			---
			apiVersion: v1
			kind: PersistentVolume
			metadata: {name: $name}
			spec: {storageClassName: local, capacity: {storage: 1Ti}, accessModes: [ReadWriteOnce], hostPath: {path: /var/lib/$name}}
		EOF
	done | apply -f -
}

install_cloudnativepg() {
	local manifest
	load_operator_image
	manifest=$(go -C hack/tools/cloudnativepg list -m -f '{{.Dir}}/releases/cnpg-{{slice .Version 1}}.yaml' \
		github.com/cloudnative-pg/cloudnative-pg)
	cp "$manifest" "$WORK/release.yaml"
	cp test/cloudnativepg/testdata/kustomization.yaml "$WORK"
	apply -k "$WORK"
	load_postgresql_image
	create_volumes
	quietly kubectl -n cnpg-system rollout status deployment/cnpg-controller-manager --timeout 5m
}
