package fleet

import (
	"context"
	"errors"
	"fmt"
	"net/url"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

// explainedError is an error reworded for users. It wraps its cause, so that checks such as
// apierrors.IsNotFound still work.
type explainedError struct {
	sentence string
	cause    error
}

func (e explainedError) Error() string { return e.sentence }
func (e explainedError) Unwrap() error { return e.cause }

// Explain turns the error of a request into a sentence that says what to do. It returns nil for
// nil.
func (c *Cluster) Explain(err error) error {
	if _, isExplained := errors.AsType[explainedError](err); isExplained || err == nil {
		return err
	}
	explain := func(format string, args ...any) error { return explainedError{fmt.Sprintf(format, args...), err} }
	if errors.Is(err, context.Canceled) {
		return explain("interrupted")
	}
	if transport, ok := errors.AsType[*url.Error](err); ok {
		return explain("the cluster cannot be reached, or the login failed: %v", transport.Err)
	}
	switch {
	case apierrors.IsUnauthorized(err):
		return explain("the cluster does not accept your login, which may have expired: log in again")
	case apierrors.IsForbidden(err):
		return explain("the cluster refuses the request: %v", err)
	case isKindMissing(err):
		return explain("Relayfleet's CRDs are not installed in this cluster: install the operator, or choose another --context")
	default:
		return err
	}
}

// isKindMissing reports whether a NotFound error is about the CRD and not about an object. For a
// missing CRD, the API server responds with plain text instead of a Status.
func isKindMissing(err error) bool {
	status, ok := errors.AsType[*apierrors.StatusError](err)
	if !ok || !apierrors.IsNotFound(err) || status.ErrStatus.Details == nil {
		return false
	}
	return status.ErrStatus.Details.Group == v1beta1.GroupVersion.Group &&
		apierrors.HasStatusCause(err, metav1.CauseTypeUnexpectedServerResponse)
}

// ErrorWithFlags returns the text of an error, with flags such as --context added to the kubectl
// commands in it.
func ErrorWithFlags(err error, flags []string) string { return withFlags(err.Error(), flags) }
