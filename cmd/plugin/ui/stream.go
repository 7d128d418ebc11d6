package ui

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

// parts is the data that a browser tab shows, split into named pieces. Only the parts that have
// changed are sent.
type parts map[string]any

// stream sends the page's data to a browser tab as server-sent events: first all parts, then the
// changed ones, with null for a part that is gone. It looks for changes on a timer, because a
// status can become outdated without any change in the cluster. If nothing has changed, it sends an
// empty message as a heartbeat, so that the page notices when this process is frozen.
func (s *Server) stream(w http.ResponseWriter, r *http.Request) {
	render := s.overview
	if query := r.URL.Query(); query.Has("fleet") {
		namespace, name, _ := strings.Cut(query.Get("fleet"), "/")
		render = s.watchFleet(r.Context(), client.ObjectKey{Namespace: namespace, Name: name})
	}
	w.Header().Set("Content-Type", "text/event-stream")
	fmt.Fprint(w, "retry: 2000\n\n")
	sent := sentParts{}
	// Update more often at first, so that a new page shows its data as soon as that is loaded.
	for pause := 50 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		current := render(time.Now())
		current["session"] = s.session()
		if err := sent.update(w, current); err != nil {
			return
		}
		select {
		case <-r.Context().Done():
			return
		case <-time.After(pause):
		}
	}
}

// sentParts holds the JSON of each part as it was last sent to a browser tab.
type sentParts map[string][]byte

func (sent sentParts) update(w http.ResponseWriter, current parts) error {
	changes := map[string]json.RawMessage{}
	for name, part := range current {
		encoded, err := json.Marshal(part)
		if err != nil {
			return err
		}
		if !bytes.Equal(sent[name], encoded) {
			sent[name], changes[name] = encoded, encoded
		}
	}
	for name := range sent {
		if _, exists := current[name]; !exists {
			delete(sent, name)
			changes[name] = nil
		}
	}
	fmt.Fprint(w, "data: ")
	if err := json.NewEncoder(w).Encode(changes); err != nil {
		return err
	}
	fmt.Fprint(w, "\n")
	return http.NewResponseController(w).Flush()
}

type session struct {
	Context  string   `json:"context"`
	Flags    []string `json:"flags,omitempty"`
	ReadOnly bool     `json:"readOnly"`
	Notes    []string `json:"notes,omitempty"`
}

func (s *Server) session() session {
	return session{Context: s.login.cluster().Context, Flags: s.options.Flags, ReadOnly: s.options.ReadOnly, Notes: s.scope.Notes}
}
