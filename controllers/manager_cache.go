package controllers

import (
	corev1 "k8s.io/api/core/v1"
)

// leanPod keeps of a pod what somebody here reads. Specs are most of what the pods of
// a thousand fleets weigh.
func leanPod(object any) (any, error) {
	if pod, ok := object.(*corev1.Pod); ok {
		pod.ManagedFields, pod.Annotations, pod.Spec = nil, nil, corev1.PodSpec{}
	}
	return object, nil
}
