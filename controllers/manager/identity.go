package manager

import (
	"fmt"
	"net"
	"os"
)

// isInstalled says whether the manager is a replica of the installation in its namespace. From
// outside the cluster it is one only if it takes part in that installation's leader election.
func (o Options) isInstalled() bool {
	return o.Pod.Namespace != "" && (o.LeaderElection || !o.OutOfCluster)
}

// identity returns the holder name that the manager writes into namespace Leases.
func (o Options) identity() (string, error) {
	if o.isInstalled() {
		return o.Pod.Namespace, nil
	}
	host, err := os.Hostname()
	if err != nil {
		return "", fmt.Errorf("name this manager: %w", err)
	}
	// One process at a time can bind a port, and a restart after a crash gets the same name.
	if _, port, err := net.SplitHostPort(o.ProbeAddress); err == nil && port != "" && port != "0" {
		return fmt.Sprintf("host %s, probes %s", host, o.ProbeAddress), nil
	}
	return fmt.Sprintf("host %s, process %d", host, os.Getpid()), nil
}
