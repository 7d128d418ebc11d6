#!/usr/bin/env bash
# Regenerates deep copies, apply configurations, CRDs, roles, the references of fields and settings, the page's assets, the list of licences,
# the benchmark's charts and tables,
# and the copies of these and of config/release.env in manifests, chart and docs. Run from anywhere; the controller-gen of
# hack/tools/go.mod is used, or the binary that CONTROLLER_GEN names.
. "$(dirname "$0")/lib.sh"
cd "$ROOT"
use_test_flags
export GOGC=400
: "${CONTROLLER_GEN:=go tool -modfile=hack/tools/go.mod controller-gen}"

# No marker reaches the values of a corev1.ResourceList.
replace_quantity_schema() {
	awk 'NR == FNR { if (!/^#/) schema[++lines] = $0; next }
		/^ *anyOf:$/ { indent = $0; sub(/anyOf:/, "", indent); for (i = 1; i <= lines; i++) print indent schema[i] }
		/^ *anyOf:$/, /x-kubernetes-int-or-string/ { next }
		{ print }' hack/quantity-schema.yaml "$1" >"$1.new"
	mv "$1.new" "$1"
}

# shellcheck disable=SC2086 # CONTROLLER_GEN may be several words.
{
	$CONTROLLER_GEN object paths=./api/...
	$CONTROLLER_GEN applyconfiguration paths=./api/v1beta1
	$CONTROLLER_GEN crd:omitToolVersion=true paths=./api/v1beta1 output:crd:dir=config/install/crd
	$CONTROLLER_GEN rbac:roleName=relayfleet-manager,fileName=zz_generated.role.yaml \
		paths=./controllers/... output:rbac:dir=config/install/rbac/role
	$CONTROLLER_GEN rbac:roleName=relayfleet-manager,fileName=zz_generated.roles.yaml \
		paths=./cmd/... output:rbac:dir=config/install/rbac
}
replace_quantity_schema config/install/crd/outbox.relayfleet.io_outboxrelays.yaml
go run ./hack/versions config/install/crd/outbox.*.yaml
go run ./hack/fields config/install/crd/outbox.*.yaml >docs/reference/fields.md
go run ./hack/fields/settings relay/settings/*.go >docs/reference/settings.md
go run ./hack/figures
cmd/plugin/ui/web/generate.sh
go -C hack/licences run .

. config/release.env
sed -i -E "s|newName: .*|newName: $REGISTRY/relayfleet|; s|newTag: .*|newTag: $VERSION|" config/{install,namespaced}/kustomization.yaml
hack/chart/generate.sh
sed -i -E "s#https://[^ \"']+(/releases/(latest/)?download/|//config/)#$REPOSITORY\1#; s#(/releases/download/|\?ref=)v[0-9][[:alnum:].-]*#\1$VERSION#" \
	README.md docs/operations/{install,upgrade}.md docs/guides/gitops.md
