# shellcheck shell=bash
# The Prometheus operator writes the scrape configuration. Prometheus runs it as a process, with the token of
# kube-prometheus' account, which has no rights but those of the add-on.
PROMETHEUS_OPERATOR=github.com/prometheus-operator/prometheus-operator
PROMETHEUS_OPERATOR_VERSION=v0.94.2
PROMETHEUS_VERSION=2.34.0

compile_prometheus_operator() {
	local module
	[ ! -x "$WORK/operator" ] || return 0
	mkdir -p "$WORK/module" && cd "$WORK/module"
	rm -f go.mod && quietly go mod init tools
	for module in "" /pkg/client /pkg/apis/monitoring; do go mod edit -require "$PROMETHEUS_OPERATOR$module@$PROMETHEUS_OPERATOR_VERSION"; done
	compile_quickly all
	quietly compile build -mod=mod -o "$WORK/operator" $PROMETHEUS_OPERATOR/cmd/operator
}

# The restrictions are those of OpenShift's user-workload monitoring.
install_prometheus_operator() {
	apply -f "$(go -C "$WORK/module" list -m -f '{{.Dir}}' $PROMETHEUS_OPERATOR)/example/prometheus-operator-crd"
	quietly kubectl wait --for condition=Established crd --all
	apply -f - <<-EOF
		apiVersion: v1
		kind: List
		items:
		- {apiVersion: v1, kind: Namespace, metadata: {name: monitoring}}
		- {apiVersion: v1, kind: ServiceAccount, metadata: {name: prometheus-k8s, namespace: monitoring}}
		- apiVersion: monitoring.coreos.com/v1
		  kind: Prometheus
		  metadata: {name: k8s, namespace: monitoring}
		  spec:
		    version: v$PROMETHEUS_VERSION
		    replicas: 0
		    scrapeInterval: 2s
		    arbitraryFSAccessThroughSMs: {deny: true}
		    overrideHonorLabels: true
		    ignoreNamespaceSelectors: true
		    serviceMonitorSelector: {}
		    serviceMonitorNamespaceSelector: {}
		    podMonitorSelector: {}
		    podMonitorNamespaceSelector: {}
	EOF
	in_background in_node "$WORK/operator" --web.listen-address 127.0.0.1:9091 &>"$WORK/operator.log"
}

read_scrape_configuration() {
	kubectl -n monitoring get secret prometheus-k8s -o 'jsonpath={.data.prometheus\.yaml\.gz}' | base64 -d | gunzip |
		sed -E 's/\$\((SHARD|POD_NAME)\)/0/g' >"$WORK/prometheus.yaml"
	[ "$(grep -c '^- job_name' "$WORK/prometheus.yaml")" = 2 ]
}

start_prometheus() {
	local account=/run/secrets/kubernetes.io/serviceaccount
	in_node install -D "${KUBECONFIG%/*}/pki/ca.crt" $account/ca.crt
	kubectl -n monitoring create token prometheus-k8s | in_node tee $account/token >/dev/null
	in_background in_node env KUBERNETES_SERVICE_HOST=10.250.2.1 KUBERNETES_SERVICE_PORT=443 "$WORK/prometheus/bin/prometheus" \
		--config.file "$WORK/prometheus.yaml" --storage.tsdb.path /run/prometheus --web.listen-address 127.0.0.1:9090 &>"$WORK/prometheus.log"
}

has_series() { in_node curl --silent --noproxy '*' --data-urlencode "query=$1" 127.0.0.1:9090/api/v1/query | grep -q '"value"'; }

test_prometheus_discovery() {
	local query
	install_prometheus_operator
	apply -k config/addons/prometheus
	patch_fleet '{"podMonitor": {"mode": "Create"}}'
	await 120 read_scrape_configuration || die "the Prometheus operator has not accepted both monitors; see $WORK/operator.log."
	start_prometheus
	for query in 'relayfleet_fleet_failed_rows{namespace="shop", name="orders"}' 'up{namespace="shop", name="orders"} == 1'; do
		await 60 has_series "$query" || die "Prometheus has no $query; see $WORK/prometheus.log."
	done
	say "Prometheus scrapes the operator and the relays."
}
