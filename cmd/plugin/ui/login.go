package ui

import (
	"sync/atomic"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
)

// login holds the connection to the cluster, and replaces it when its credentials expire.
type login struct {
	connect func() (*fleet.Cluster, error)
	current atomic.Pointer[fleet.Cluster]
}

func newLogin(connect func() (*fleet.Cluster, error)) (*login, error) {
	cluster, err := connect()
	if err != nil {
		return nil, err
	}
	l := &login{connect: connect}
	l.current.Store(cluster)
	return l, nil
}

func (l *login) cluster() *fleet.Cluster { return l.current.Load() }

// check rewords the error of a request for the user. If the login has expired, it also reloads the
// kubeconfig, because some login tools write a fresh token there. It keeps the old connection if
// the kubeconfig now points to another context or cluster.
func (l *login) check(err error) error {
	old := l.cluster()
	if apierrors.IsUnauthorized(err) {
		if renewed, err := l.connect(); err == nil && renewed.Context == old.Context && renewed.Config.Host == old.Config.Host {
			l.current.Store(renewed)
		}
	}
	return old.Explain(err)
}
