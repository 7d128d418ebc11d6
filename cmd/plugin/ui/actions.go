package ui

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
)

// request is a parsed API request from the page, about one fleet or one replay.
type request struct {
	cluster *fleet.Cluster
	key     client.ObjectKey
	query   url.Values
	body    struct {
		// UID identifies the fleet that the browser tab shows.
		UID     types.UID `json:"uid"`
		Reason  string    `json:"reason"`
		Pattern string    `json:"pattern"`
		IDs     []string  `json:"ids"`
		Discard bool      `json:"discard"`
	}
}

type action func(context.Context, request) (any, error)

const actionTimeout = time.Minute

// answer returns a handler that runs act, and responds with its result as JSON or its error as
// plain text.
func (s *Server) answer(act action) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked := request{
			cluster: s.login.cluster(),
			key:     client.ObjectKey{Namespace: r.PathValue("namespace"), Name: r.PathValue("name")},
			query:   r.URL.Query(),
		}
		if r.Method == http.MethodPost {
			if err := json.NewDecoder(r.Body).Decode(&asked.body); err != nil {
				http.Error(w, "the request cannot be read: "+err.Error(), http.StatusBadRequest)
				return
			}
		}
		ctx, cancel := context.WithTimeout(r.Context(), actionTimeout)
		defer cancel()
		result, err := act(ctx, asked)
		if err != nil {
			http.Error(w, fleet.ErrorWithFlags(s.login.check(err), s.adviceFlags), http.StatusBadGateway)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(result) // It fails only if the tab is gone.
	})
}

var errAnotherFleet = errors.New("this fleet was recreated after the page was loaded: reload the page")

// onShownFleet runs act only if the fleet still has the UID that the browser tab shows. The fleet
// may have been recreated, or the port may now serve another cluster.
func onShownFleet(act action) action {
	return func(ctx context.Context, r request) (any, error) {
		relay, err := r.cluster.Get(ctx, r.key)
		if err != nil {
			return nil, err
		}
		if r.body.UID != "" && r.body.UID != relay.UID {
			return nil, errAnotherFleet
		}
		return act(ctx, r)
	}
}

// stopTimeout limits the wait for suspended relays to stop. It is shorter than actionTimeout, so
// that the dialog shows AwaitStop's advice instead of a bare timeout.
const stopTimeout = 45 * time.Second

func suspend(ctx context.Context, r request) (any, error) {
	if err := r.cluster.SetSuspended(ctx, r.key, true); err != nil {
		return nil, err
	}
	return struct{}{}, r.cluster.AwaitStop(ctx, r.key, stopTimeout, nil) // The handler adds the flags.
}

func resume(ctx context.Context, r request) (any, error) {
	return struct{}{}, r.cluster.SetSuspended(ctx, r.key, false)
}

func startDryRun(ctx context.Context, r request) (any, error) {
	repair := fleet.Repair{
		Selection: v1beta1.ReplaySelection{ErrorPattern: r.body.Pattern, IDs: r.body.IDs},
		Reason:    r.body.Reason,
		Discard:   r.body.Discard,
	}
	replay, err := r.cluster.StartDryRun(ctx, r.key, repair)
	if err != nil {
		return nil, err
	}
	return replay.Name, nil
}

func executeReplay(ctx context.Context, r request) (any, error) {
	return struct{}{}, r.cluster.Execute(ctx, r.key)
}

var errExecuted = errors.New("this replay is no longer a dry run, so it is kept")

func deleteDryRun(ctx context.Context, r request) (any, error) {
	return struct{}{}, client.IgnoreNotFound(retry.RetryOnConflict(retry.DefaultRetry, func() error {
		replay := &v1beta1.OutboxReplay{}
		if err := r.cluster.Client.Get(ctx, r.key, replay); err != nil {
			return err
		}
		if replay.Spec.Execute {
			return errExecuted
		}
		return r.cluster.Client.Delete(ctx, replay, client.Preconditions{ResourceVersion: &replay.ResourceVersion})
	}))
}
