# shellcheck shell=bash
# The user's own cluster. It can neither load an image from this machine nor reach a service on it.

check() {
	local name missing=()
	for name in KUBECONFIG IMAGE DATABASE_URL BROKERS; do [ -n "${!name:-}" ] || missing+=("$name"); done
	((${#missing[@]} == 0)) || die "CLUSTER=existing needs KUBECONFIG, an IMAGE that the cluster can pull, and a DATABASE_URL" \
		"and BROKERS that its pods and this machine reach. Missing: ${missing[*]}."
}

fetch() { KUBECTL=$(type -P kubectl) || KUBECTL=$("$ROOT/hack/fetch" kubectl)/kubectl; }
healthy() { "$KUBECTL" --request-timeout 10s get --raw /readyz; }
describe() { echo "KUBECONFIG=$KUBECONFIG"; }
