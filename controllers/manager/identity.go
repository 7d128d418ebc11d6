package manager

import (
	"fmt"
	"net"
	"os"
)

// isInstalled reports whether this process is a replica of an operator that is installed in the
// cluster. A process outside the cluster, such as on a laptop, counts only if it joins that
// operator's leader election.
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
	// Prefer a fixed probe port to the process ID. It is unique on the host too, and stays the same
	// after a crash, so the restarted manager still holds its Leases.
	if _, port, err := net.SplitHostPort(o.ProbeAddress); err == nil && port != "" && port != "0" {
		return fmt.Sprintf("host %s, probes %s", host, o.ProbeAddress), nil
	}
	return fmt.Sprintf("host %s, process %d", host, os.Getpid()), nil
}
