package plugin

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/plugintest"
)

// startUI runs the command until the test ends, and returns the address that it prints.
func startUI(t *testing.T, args ...string) string {
	t.Helper()
	reader, writer := io.Pipe()
	root := New("v0.0.0-test")
	root.SetArgs(append([]string{"ui", "--listen=127.0.0.1:0"}, args...))
	root.SetOut(writer)
	root.SetErr(io.Discard)
	ended := make(chan error, 1)
	go func(ctx context.Context) {
		err := root.ExecuteContext(ctx)
		writer.CloseWithError(err)
		ended <- err
	}(t.Context())
	t.Cleanup(func() { require.NoError(t, <-ended) })
	line, err := bufio.NewReader(reader).ReadString('\n')
	require.NoError(t, err)
	return strings.TrimSpace(line)
}

func TestUIServesWithItsFlags(t *testing.T) {
	kubeconfig := plugintest.Kubeconfig(t, "admin", "system:masters")
	address := startUI(t, "--kubeconfig", kubeconfig, "--as=ada", "--as-group=system:masters", "--base-path=tools/fleets/", "--read-only", "--no-browser", "--no-token")
	require.Regexp(t, `^http://127\.0\.0\.1:\d+/tools/fleets/$`, address)
	response, err := http.Get(address + "api/stream")
	require.NoError(t, err)
	defer response.Body.Close()
	lines := bufio.NewScanner(response.Body)
	for lines.Scan() {
		if strings.HasPrefix(lines.Text(), "data: ") {
			break
		}
	}
	require.Contains(t, lines.Text(), `"flags":["--kubeconfig","`+kubeconfig+`","--as","ada","--as-group","system:masters"],"readOnly":true`)
}

func TestUIShowsTheSelectedFleets(t *testing.T) {
	shop, depot := labelledFleets(t)
	kubeconfig := plugintest.Kubeconfig(t, "admin", "system:masters")
	response, err := http.Get(startUI(t, "--kubeconfig", kubeconfig, "--no-browser", "-n", shop, "-A", "-l", "team="+shop) + "api/stream")
	require.NoError(t, err)
	defer response.Body.Close()
	defer time.AfterFunc(patience, func() { response.Body.Close() }).Stop()
	var seen string
	for lines := bufio.NewScanner(response.Body); !strings.Contains(seen, depot+"/stock") && lines.Scan(); {
		seen += lines.Text()
	}
	require.Contains(t, seen, depot+"/stock")
	require.Contains(t, seen, shop+"/orders")
	require.NotContains(t, seen, shop+"/mails")
}

func TestUIAnswersOnlyWithItsToken(t *testing.T) {
	args := []string{"--kubeconfig", plugintest.Kubeconfig(t, "admin", "system:masters"), "--no-browser"}
	split := regexp.MustCompile(`^(http://[^/]+/)(\w{26,}/)$`).FindStringSubmatch
	own, other := split(startUI(t, args...)), split(startUI(t, args...))
	require.NotNil(t, own)
	for token, want := range map[string]int{own[2]: http.StatusOK, other[2]: http.StatusForbidden, "": http.StatusForbidden} {
		for _, path := range []string{"", "api/stream"} {
			response, err := http.Get(own[1] + token + path)
			require.NoError(t, err)
			require.NoError(t, response.Body.Close())
			require.Equal(t, want, response.StatusCode, token+path)
		}
	}
}

func TestUIOpensTheBrowserWithAnAddressThatWorksOnce(t *testing.T) {
	kubeconfig, programs := plugintest.Kubeconfig(t, "admin", "system:masters"), t.TempDir()
	opener := filepath.Join(programs, "xdg-open")
	require.NoError(t, os.WriteFile(opener, []byte("#!/bin/sh\nprintf %s \"$1\" >\"$0.url\"\nexit 1\n"), 0o755))
	t.Setenv("PATH", programs)
	address := startUI(t, "--kubeconfig", kubeconfig)
	var opened []byte
	require.Eventually(t, func() bool {
		opened, _ = os.ReadFile(opener + ".url")
		return len(opened) > 0
	}, time.Minute, 20*time.Millisecond)
	requireVisit := func(url string, status int, endsAt string) {
		response, err := http.Get(url)
		require.NoError(t, err, "an opener that fails does not end the server")
		defer response.Body.Close()
		require.Equal(t, status, response.StatusCode)
		require.Equal(t, endsAt, response.Request.URL.String())
	}
	requireVisit(string(opened), http.StatusOK, address)
	requireVisit(string(opened), http.StatusForbidden, string(opened))
	requireVisit(address, http.StatusOK, address)
	require.NotContains(t, string(opened), filepath.Base(address))
}

func TestUIExplainsWhyItCannotStart(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer taken.Close()
	for flag, sentence := range map[string]string{
		"--listen=" + taken.Addr().String(): "is in use",
		"--listen=:0":                       "is not a loopback address",
		"--listen=0.0.0.0:0":                "is not a loopback address",
		"--listen=8642":                     "is not an address such as",
		"--base-path=/a b/{c}":              "is not a path such as",
		"--kubeconfig=" + os.DevNull:        "no kubeconfig",
		"--as=stranger":                     "you may not list fleets",
	} {
		_, err := run(t, "ui", "--no-browser", "--listen=127.0.0.1:0", flag)
		require.ErrorContains(t, err, sentence, flag)
	}
}
