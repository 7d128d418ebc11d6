package ui

import (
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

// ticketLife is long enough for a browser to start on a busy computer. A ticket that no browser has
// used must not stay valid.
const ticketLife = 2 * time.Minute

// ticket is a secret address that redirects to the page once. The browser is started with it in
// place of the page's own address, because every user of a computer can list command lines. A
// private file that redirects would be simpler, but browsers in a sandbox cannot read one.
type ticket struct {
	path, page string
	expiresAt  time.Time
	isUsed     atomic.Bool
	// isFromUser keeps out another user who is quicker than the browser. Tests replace it, because
	// they run as one user.
	isFromUser func(*http.Request) bool
}

// BrowserURL is an address of the page that is safe on a command line. Call it before Serve.
func (s *Server) BrowserURL(listener net.Listener) string {
	if s.options.Token == "" {
		return s.URL(listener)
	}
	s.ticket = &ticket{
		path: s.options.BasePath + "/open-" + rand.Text(), page: s.path() + "/",
		expiresAt: time.Now().Add(ticketLife), isFromUser: isFromUser,
	}
	return "http://" + listener.Addr().String() + s.ticket.path
}

func (t *ticket) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	isValid := time.Now().Before(t.expiresAt) && t.isFromUser(r)
	if !isValid || t.isUsed.Swap(true) {
		http.Error(w, "this address works only once, for the browser that kubectl relayfleet ui starts: "+
			"open the address that the command has printed", http.StatusForbidden)
		return
	}
	http.Redirect(w, r, t.page, http.StatusSeeOther)
}

// isFromUser reports whether the client runs as this user, or as root, who could read the token
// anyway. Only Linux lists the owners of sockets in a file, so elsewhere every client passes.
func isFromUser(r *http.Request) bool {
	if runtime.GOOS != "linux" {
		return true
	}
	uid, isKnown := clientUID(r)
	return isKnown && (uid == os.Geteuid() || uid == 0)
}

// clientUID finds the owner of the client's socket in Linux's tables of TCP sockets.
func clientUID(r *http.Request) (uid int, isKnown bool) {
	local, isTCP := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	client, err := netip.ParseAddrPort(r.RemoteAddr)
	if !isTCP || err != nil {
		return 0, false
	}
	// The table has a line for each end of the connection, and the client's begins with the client.
	ends := []string{socketName(client), socketName(local.AddrPort())}
	file := "/proc/net/tcp"
	if client.Addr().Is6() {
		file += "6"
	}
	table, _ := os.ReadFile(file)
	const uidColumn = 7
	for line := range strings.Lines(string(table)) {
		if columns := strings.Fields(line); len(columns) > uidColumn && slices.Equal(columns[1:3], ends) {
			uid, err := strconv.Atoi(columns[uidColumn])
			return uid, err == nil
		}
	}
	return 0, false
}

// socketName writes an address as those tables do, in words of four bytes in the machine's order.
func socketName(address netip.AddrPort) string {
	var name []byte
	for word := range slices.Chunk(address.Addr().Unmap().AsSlice(), 4) {
		name = fmt.Appendf(name, "%08X", binary.NativeEndian.Uint32(word))
	}
	return fmt.Sprintf("%s:%04X", name, address.Port())
}
