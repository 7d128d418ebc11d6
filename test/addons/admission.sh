# shellcheck shell=bash
# Refusals that the operator learns of only through Kubernetes' own controllers.

quota() { echo "{apiVersion: v1, kind: ResourceQuota, metadata: {name: none, namespace: shop}, spec: {hard: {count/$1: 0}}}"; }

policy() {
	cat <<-EOF
		apiVersion: admissionregistration.k8s.io/v1
		kind: ValidatingAdmissionPolicy
		metadata: {name: freeze}
		spec:
		  matchConstraints: {resourceRules: [{apiGroups: ["*"], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [$1]}]}
		  validations: [{expression: "request.namespace != 'shop'", message: "$1 are frozen"}]
		---
		apiVersion: admissionregistration.k8s.io/v1
		kind: ValidatingAdmissionPolicyBinding
		metadata: {name: freeze}
		spec: {policyName: freeze, validationActions: [Deny]}
	EOF
}

conditions() { kubectl -n shop get outboxrelay orders -o 'jsonpath={.status.conditions[*].message}'; }
condition_quotes() { [[ $(conditions) = *"$1"* ]]; }
condition_omits() { [[ $(conditions) != *"$1"* ]]; }

# refusal_is_quoted MANIFEST TEXT
refusal_is_quoted() {
	apply -f - <<<$'---\n'"$1"
	sleep 3 # The API server does not tell when a policy has taken effect.
	patch_fleet "{\"batchSize\": $((++batch_size))}"
	await 60 condition_quotes "$2" || die "no condition says \"$2\": $(conditions)"
	quietly kubectl delete -f - <<<$'---\n'"$1"
	await 120 condition_omits "$2" || die "the fleet does not recover from \"$2\"."
	quietly kubectl -n shop rollout status deployment/orders-relay --timeout 2m
	say "A condition says \"$2\"."
}

test_admission_refusals() {
	local batch_size=100
	refusal_is_quoted "$(policy replicasets)" "replicasets are frozen"
	refusal_is_quoted "$(quota replicasets.apps)" "exceeded quota: none"
	refusal_is_quoted "$(policy pods)" "pods are frozen"
	refusal_is_quoted "$(quota pods)" "exceeded quota: none"
}
