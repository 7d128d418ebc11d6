package ui

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTicketLeadsOnlyItsFirstTimelyUserToThePage(t *testing.T) {
	listener, err := Listen(t.Context(), "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()
	s := &Server{options: Options{BasePath: "/tools", Token: "SECRET"}}
	address, isUser := s.BrowserURL(listener), false
	s.ticket.isFromUser = func(*http.Request) bool { return isUser }
	get := func(url string) *httptest.ResponseRecorder {
		answer := httptest.NewRecorder()
		s.handler().ServeHTTP(answer, httptest.NewRequestWithContext(t.Context(), http.MethodGet, url, nil))
		return answer
	}
	requireRefused := func(url, why string) {
		answer := get(url)
		require.Equal(t, http.StatusForbidden, answer.Code, why)
		require.NotContains(t, fmt.Sprint(url, answer.Header(), answer.Body), "SECRET", why)
	}
	requireRefused(address, "another user")
	isUser = true
	requireRefused(address+"/api/stream", "the ticket is no token")
	require.Equal(t, "/tools/SECRET/", get(address).Header().Get("Location"), "another user has not used the ticket up")
	requireRefused(address, "a second use")

	address = s.BrowserURL(listener)
	s.ticket.isFromUser, s.ticket.expiresAt = func(*http.Request) bool { return true }, time.Now()
	requireRefused(address, "no browser has come in time")

	s.options.Token = ""
	require.Equal(t, s.URL(listener), s.BrowserURL(listener))
}
