// Package fleets measures the API writes, memory and decision latency of one real manager with 1,
// 100 and 1,000 resources. The control plane is real and kwok simulates the node. This package
// serves fake relay reports at each pod's loopback address.
//
//	hack/verify operator/fleets               prints the table; 20 minutes
//	FLEETS=1,50 hack/verify operator/fleets   other sizes
//
// It asserts limits on writes and memory, which do not depend on the machine's speed, and a
// decision within two polls.
package fleets
