//go:build !unix

package wire

import "net"

// hasHungUp cannot tell here. The next request on a closed connection fails, and is retried.
func hasHungUp(net.Conn) bool { return false }
