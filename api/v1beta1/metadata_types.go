package v1beta1

// CommonMetadata are labels and annotations for all children of a fleet.
type CommonMetadata struct {
	// labels are added to every object, but pod.labels and podMonitor.labels take precedence.
	// Labels that the operator or Kubernetes sets are reserved.
	// +kubebuilder:validation:MaxProperties=20
	// +kubebuilder:validation:XValidation:rule="self.all(k, k.matches('^([a-z0-9]([-a-z0-9.]{0,250}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))",message="write labels as name or prefix/name: letters, digits, '-', '_' and '.'"
	// +kubebuilder:validation:XValidation:rule="self.all(k, !k.matches('relayfleet[.]io/|^app[.]kubernetes[.]io/(name|instance|component|part-of|managed-by)$|^batch[.]kubernetes[.]io/|^(pod-template-hash|job-name|controller-uid)$'))",message="the operator and Kubernetes set relayfleet.io/, app.kubernetes.io/name, instance, component, part-of and managed-by, pod-template-hash and the labels of Jobs: choose other names"
	// +optional
	Labels map[string]LabelValue `json:"labels,omitempty"`

	// annotations are added to every object, but pod.annotations take precedence. Annotations
	// for the operator, Deployments, cloud identities, AppArmor and seccomp are not allowed.
	// +kubebuilder:validation:MaxProperties=20
	// +kubebuilder:validation:XValidation:rule="self.all(k, k.matches('^([a-z0-9]([-a-z0-9.]{0,250}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))",message="write annotations as name or prefix/name: letters, digits, '-', '_' and '.'"
	// +kubebuilder:validation:XValidation:rule="self.all(k, !k.matches('relayfleet[.]io/|(apparmor|seccomp)[.]security[.]|^deployment[.]kubernetes[.]io/|^deprecated[.]deployment[.]'))",message="annotations of relayfleet.io/, Deployments, AppArmor and seccomp are reserved: choose other names"
	// +kubebuilder:validation:XValidation:rule="self.all(k, !k.matches('^(eks[.]amazonaws[.]com|iam[.]gke[.]io|azure[.]workload[.]identity)/'))",message="annotations must not bind the service account to a cloud role: write serviceAccount or identity"
	// +optional
	Annotations map[string]AnnotationValue `json:"annotations,omitempty"`
}
