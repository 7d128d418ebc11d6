package ui

import (
	"mime"
	"net/http"
	"net/url"
)

// The server acts with the user's rights. These guards keep other users of the computer, and other
// web pages in the user's browser, from using it.

func refuseWithoutToken(w http.ResponseWriter, _ *http.Request) {
	http.Error(w, "open the whole address that kubectl relayfleet ui has printed: it has a new token after each start",
		http.StatusForbidden)
}

// loopbackOnly stops DNS rebinding, where another site points its own name at 127.0.0.1.
func loopbackOnly(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !isLoopback((&url.URL{Host: r.Host}).Hostname()) {
			http.Error(w, "this page answers only as localhost or a loopback address", http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// sameOriginOnly refuses cross-origin requests. That includes GET requests, because they start
// watches and run commands in relays.
func sameOriginOnly(next http.Handler) http.Handler {
	protection := http.NewCrossOriginProtection()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asWrite := r.Clone(r.Context())
		asWrite.Method = http.MethodPost
		if protection.Check(asWrite) != nil {
			http.Error(w, "requests from other web pages are refused", http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func withSecurityHeaders(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		header := w.Header()
		header.Set("Content-Security-Policy",
			"default-src 'self'; object-src 'none'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'")
		header.Set("Cross-Origin-Resource-Policy", "same-origin")
		header.Set("X-Content-Type-Options", "nosniff")
		header.Set("Referrer-Policy", "no-referrer")
		header.Set("Cache-Control", "no-store")
		next.ServeHTTP(w, r)
	})
}

const maxBodyBytes = 16 << 10

// change returns the handler of an action that writes to the cluster. It enforces --read-only, and
// requires the JSON content type, which a cross-site HTML form cannot send.
func (s *Server) change(act action) http.Handler {
	next := http.MaxBytesHandler(s.answer(act), maxBodyBytes)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mediaType, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
		switch {
		case s.options.ReadOnly:
			http.Error(w, "this page was started with --read-only", http.StatusForbidden)
		case mediaType != "application/json":
			http.Error(w, "the request must be JSON", http.StatusUnsupportedMediaType)
		default:
			next.ServeHTTP(w, r)
		}
	})
}
