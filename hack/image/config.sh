# shellcheck shell=bash

# image_config [LABEL=VALUE...] prints the configuration of the product's image, with further labels of OCI.
# Both Dockerfiles have the same; `hack/verify cluster/kind` compares the three.
image_config() {
	local label labels=''
	for label in title=relayfleet "description=Kubernetes operator for fleets of outbox relays" licenses=Apache-2.0 "$@"; do
		labels+="${labels:+, }\"org.opencontainers.image.${label%%=*}\": \"${label#*=}\""
	done
	printf '{"User": "65532:65532", "Entrypoint": ["/relayfleet"], "Labels": {%s}}' "$labels"
}
