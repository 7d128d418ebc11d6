// Package ui serves the page of `kubectl relayfleet ui`. The folder web has the sources of the
// embedded assets.
package ui

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"path"
	"regexp"
	"strings"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
)

//go:embed assets
var embedded embed.FS

// Options configure a Server.
type Options struct {
	// Connect reads the kubeconfig. It is called again when the login has expired.
	Connect  func() (*fleet.Cluster, error)
	BasePath string
	// Token, if set, is a secret that forms the last part of the page's path. It is not a cookie,
	// because browsers would also send that to other users' servers on localhost.
	Token    string
	ReadOnly bool
	// Flags are added to the kubectl commands that the page shows.
	Flags []string
}

// Server shows the fleets that the user may see, and acts with the user's rights.
type Server struct {
	options Options
	login   *login
	scope   fleet.Scope
	// ticket is nil unless BrowserURL has issued one.
	ticket *ticket
	// adviceFlags are added to suggested commands. They include --context, because the user may
	// switch contexts while the page is open.
	adviceFlags []string
	// fleets has one mirror for each namespace of the scope. All tabs share them.
	fleets          []*mirror
	absentOperators func() fleet.AbsentOperators
	// failedEvents lists FAILED events. Tests replace it, because their API server has no kubelet
	// to run a command in a pod.
	failedEvents func(*fleet.Cluster, context.Context, client.ObjectKey, fleet.FailedFilter) ([]fleet.FailedEvent, error)
}

var plainPath = regexp.MustCompile(`^[\w./~-]+$`)

// New checks the options, the connection and the user's rights.
func New(ctx context.Context, options Options) (*Server, error) {
	base := path.Clean("/" + options.BasePath)
	if !plainPath.MatchString(base) {
		return nil, fmt.Errorf("--base-path %q is not a path such as /relayfleet: use letters, digits and - . _ ~ /", options.BasePath)
	}
	options.BasePath = strings.TrimSuffix(base, "/")
	login, err := newLogin(options.Connect)
	if err != nil {
		return nil, err
	}
	s := &Server{options: options, login: login, adviceFlags: options.Flags, failedEvents: (*fleet.Cluster).FindFailedEvents}
	if name := login.cluster().Context; name != "" {
		s.adviceFlags = append([]string{"--context", name}, options.Flags...)
	}
	s.scope, err = login.cluster().Scope(ctx)
	return s, err
}

// URL is the address of the page.
func (s *Server) URL(listener net.Listener) string {
	return "http://" + listener.Addr().String() + s.path() + "/"
}

func (s *Server) path() string {
	return strings.TrimSuffix(s.options.BasePath+"/"+s.options.Token, "/")
}

// Serve watches the fleets and answers requests until ctx ends.
func (s *Server) Serve(ctx context.Context, listener net.Listener) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, namespace := range s.scope.Namespaces {
		s.fleets = append(s.fleets, mirrorFleets(ctx, s.login, namespace))
	}
	s.absentOperators = fleet.FollowOperators(ctx, s.login.cluster, s.scope)
	server := &http.Server{Handler: s.handler(), ReadHeaderTimeout: 10 * time.Second}
	context.AfterFunc(ctx, func() { _ = server.Close() })
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

func (s *Server) handler() http.Handler {
	api := http.NewServeMux()
	api.HandleFunc("GET /api/stream", s.stream)
	api.Handle("GET /api/fleets/{namespace}/{name}/failed", s.answer(s.failedGroups))
	api.Handle("GET /api/fleets/{namespace}/{name}/event", s.answer(s.failedEvent))
	api.Handle("POST /api/fleets/{namespace}/{name}/suspend", s.change(onShownFleet(suspend)))
	api.Handle("POST /api/fleets/{namespace}/{name}/resume", s.change(onShownFleet(resume)))
	api.Handle("POST /api/fleets/{namespace}/{name}/dry-run", s.change(onShownFleet(startDryRun)))
	api.Handle("POST /api/replays/{namespace}/{name}/execute", s.change(executeReplay))
	api.Handle("POST /api/replays/{namespace}/{name}/cancel", s.change(deleteDryRun))

	assets, _ := fs.Sub(embedded, "assets") // It fails only for a malformed name.
	base, site := s.path(), http.NewServeMux()
	site.Handle(base+"/api/", http.StripPrefix(base, sameOriginOnly(api)))
	site.Handle(base+"/", http.StripPrefix(base, http.FileServerFS(assets)))
	if s.options.Token != "" {
		site.HandleFunc("/", refuseWithoutToken)
	}
	if s.ticket != nil {
		site.Handle("GET "+s.ticket.path, s.ticket)
	}
	return loopbackOnly(withSecurityHeaders(site))
}
