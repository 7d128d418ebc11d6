package controllers

import (
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/predicate"

	"github.com/relayfleet/relayfleet/controllers/decoding"
)

// undecodable returns nil unless the cache holds a placeholder for the resource.
func undecodable(object client.Object) *stalledError {
	problem := decoding.Problem(object)
	if problem == "" {
		return nil
	}
	return &stalledError{reasonUndecodable, fmt.Sprintf(
		"%s %s cannot be decoded: %s; correct or remove the value, since the whole spec is ignored until then",
		kindOf(object), client.ObjectKeyFromObject(object), truncate(problem, maxCauseLength))}
}

// specChanged also passes a resource that becomes decodable or undecodable through its status.
func specChanged() predicate.Predicate {
	return predicate.Or(predicate.GenerationChangedPredicate{}, predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
		return decoding.Problem(e.ObjectOld) != decoding.Problem(e.ObjectNew)
	}})
}
