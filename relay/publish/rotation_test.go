package publish_test

import (
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/authority"
	"github.com/relayfleet/relayfleet/test/kit/volume"
)

// realRotation changes the credential files of running producers.
func realRotation(t *testing.T, s *secureCluster) {
	t.Helper()
	for name, run := range map[string]func(*testing.T, *secureCluster){
		"password": passwordIsRotated, "password before the file": passwordIsRevoked, "user": userIsRotated, "certificate": certificateIsRotated, "authority": authorityIsRotated,
		"client secret": clientSecretIsRotated, "refused token": tokenIsRefused, "late": credentialsComeLate, "while publishing": rotationWhilePublishing,
		"token file": tokenFileIsRotated,
	} {
		t.Run(name, func(t *testing.T) { run(t, s) })
	}
}

func rewrite(t *testing.T, path, content string) {
	t.Helper()
	require.NoError(t, volume.Write(filepath.Dir(path), filepath.Base(path), content))
}

func remove(t *testing.T, path string) {
	t.Helper()
	require.NoError(t, volume.Remove(filepath.Dir(path), filepath.Base(path)))
}

// sessionID publishes a batch and returns its producer id, which identifies the session.
func sessionID(t *testing.T, s *secureCluster, p *publish.Producer, topic string) int64 {
	t.Helper()
	requirePublished(t, p, event.Batch{Events: numbered(1).Events})
	records := consume(t, s.Addresses(), topic)
	newest := records[0]
	for _, r := range records {
		if r.Timestamp.After(newest.Timestamp) || r.ProducerID > newest.ProducerID {
			newest = r
		}
	}
	return newest.ProducerID
}

// sharingProducer has no session yet, so it shows whether the shared credentials still allow a
// login.
func sharingProducer(t *testing.T, s *secureCluster, listener, topic string, c *wire.Credentials) *publish.Producer {
	t.Helper()
	return newProducer(t, s.servers(listener), to(topic), func(config *publish.Config) {
		config.Credentials = c
	})
}

func requireDetails(t *testing.T, code problem.Code, details []string, err error) {
	t.Helper()
	requireRefused(t, code, err)
	var p *problem.Problem
	require.ErrorAs(t, err, &p)
	require.Equal(t, details, p.Details)
}

func passwordIsRotated(t *testing.T, s *secureCluster) {
	t.Helper()
	s.NeedScram(t)
	const name, first, next = "rotated", secretWord + "-first", secretWord + "-next"
	require.NoError(t, s.Admin().SetScramUser("SCRAM-SHA-256", name, first))
	login := scram(t, settings.ScramSHA256, first)
	login.Username = name
	p, topic := s.producer(t, passwords, s.trusting(t), login)
	before := sessionID(t, s, p, topic)
	require.NoError(t, p.Credentials().Refresh(t.Context()))
	require.Equal(t, before, sessionID(t, s, p, topic), "nothing has changed yet")

	// The file changes before the broker does: the working password stays in use.
	rewrite(t, login.PasswordFile, next)
	requireRefused(t, problem.AuthenticationFailed, p.Credentials().Refresh(t.Context()))
	require.Equal(t, before, sessionID(t, s, p, topic))
	requirePublished(t, sharingProducer(t, s, passwords, topic, p.Credentials()), numbered(1))

	require.NoError(t, s.Admin().SetScramUser("SCRAM-SHA-256", name, next))
	require.NoError(t, p.Credentials().Refresh(t.Context()))
	after := sessionID(t, s, p, topic)
	require.NotEqual(t, before, after)

	rewrite(t, login.PasswordFile, "\n")
	requireDetails(t, problem.CredentialsMissing, []string{problem.DetailPassword}, p.Credentials().Refresh(t.Context()))
	remove(t, login.PasswordFile)
	requireDetails(t, problem.CredentialsMissing, []string{problem.DetailPassword}, p.Credentials().Refresh(t.Context()))
	require.Equal(t, after, sessionID(t, s, p, topic))
	requirePublished(t, sharingProducer(t, s, passwords, topic, p.Credentials()), numbered(1))
}

// The broker changes before the file does. Once the login expires, events stay Unsent until the
// file follows.
func passwordIsRevoked(t *testing.T, s *secureCluster) {
	t.Helper()
	s.NeedScram(t)
	const name, first, next = "revoked", secretWord + "-first", secretWord + "-next"
	require.NoError(t, s.Admin().SetScramUser("SCRAM-SHA-512", name, first))
	login := scram(t, settings.ScramSHA512, first)
	login.Username = name
	p, topic := s.producer(t, passwords, s.trusting(t), login)
	requirePublished(t, p, numbered(10))
	sent := 10
	require.NoError(t, s.Admin().SetScramUser("SCRAM-SHA-512", name, next))
	require.Eventually(t, func() bool {
		outcomes, err := publishBatch(t, p, numbered(10))
		if err == nil {
			sent += 10
			return false
		}
		requireRefused(t, problem.AuthenticationFailed, err)
		requireAll(t, event.Unsent, outcomes)
		return true
	}, timeout, 20*time.Millisecond)
	requireRefused(t, problem.AuthenticationFailed, p.Probe(t.Context()))
	rewrite(t, login.PasswordFile, next)
	require.NoError(t, p.Probe(t.Context()))
	requirePublished(t, p, numbered(10))
	require.Len(t, consume(t, s.Addresses(), topic), sent+10)
}

// User name and password are separate files, so the relay can see half of a change.
func userIsRotated(t *testing.T, s *secureCluster) {
	t.Helper()
	login := plain(t, password)
	p, topic := s.producer(t, passwords, s.trusting(t), login)
	before := sessionID(t, s, p, topic)
	rewrite(t, login.UsernameFile, "other")
	requireRefused(t, problem.AuthenticationFailed, p.Credentials().Refresh(t.Context()))
	require.Equal(t, before, sessionID(t, s, p, topic))
	rewrite(t, login.PasswordFile, secretWord+"-other")
	require.NoError(t, p.Credentials().Refresh(t.Context()))
	require.NotEqual(t, before, sessionID(t, s, p, topic))
}

func certificateIsRotated(t *testing.T, s *secureCluster) {
	t.Helper()
	tlsConfig := s.mutual(t, s.clients)
	p, topic := s.producer(t, mutual, tlsConfig, nil)
	before := sessionID(t, s, p, topic)
	pair := func(a *authority.Authority) authority.Pair {
		return issue(t, a, authority.Request{CommonName: "relay"})
	}
	next, untrusted := pair(s.clients), pair(newAuthority(t))
	both := []string{problem.DetailCertificate, problem.DetailKey, problem.DetailOtherKey}

	rewrite(t, tlsConfig.CertificateFile, string(next.Certificate))
	requireDetails(t, problem.CredentialsInvalid, both, p.Credentials().Refresh(t.Context()))
	requirePublished(t, sharingProducer(t, s, mutual, topic, p.Credentials()), numbered(1))
	rewrite(t, tlsConfig.CertificateFile, string(untrusted.Certificate))
	rewrite(t, tlsConfig.PrivateKeyFile, string(untrusted.Key))
	requireRefused(t, problem.TLSFailed, p.Credentials().Refresh(t.Context()))
	requirePublished(t, sharingProducer(t, s, mutual, topic, p.Credentials()), numbered(1))
	rewrite(t, tlsConfig.CertificateFile, string(next.Certificate))
	rewrite(t, tlsConfig.PrivateKeyFile, string(next.Key))
	require.NoError(t, p.Credentials().Refresh(t.Context()))
	require.NotEqual(t, before, sessionID(t, s, p, topic))
}

func authorityIsRotated(t *testing.T, s *secureCluster) {
	t.Helper()
	tlsConfig := s.trusting(t)
	p, topic := s.producer(t, passwords, tlsConfig, plain(t, password))
	before := sessionID(t, s, p, topic)
	untrusted := newAuthority(t)
	for content, code := range map[string]problem.Code{
		"no certificate":        problem.CredentialsInvalid,
		string(untrusted.PEM()): problem.TLSFailed,
	} {
		rewrite(t, tlsConfig.CAFile, content)
		requireRefused(t, code, p.Credentials().Refresh(t.Context()))
		require.Equal(t, before, sessionID(t, s, p, topic))
	}
	rewrite(t, tlsConfig.CAFile, string(untrusted.PEM())+string(s.ca.PEM()))
	require.NoError(t, p.Credentials().Refresh(t.Context()))
	require.NotEqual(t, before, sessionID(t, s, p, topic))
}

func clientSecretIsRotated(t *testing.T, s *secureCluster) {
	t.Helper()
	login := s.oauth(t, clientSecret)
	p, topic := s.producer(t, bearer, s.trusting(t), login)
	issued := s.issuer.issued.Load()
	before := sessionID(t, s, p, topic)
	for range 3 { // The producers share one token.
		requirePublished(t, sharingProducer(t, s, bearer, topic, p.Credentials()), numbered(1))
	}
	require.Equal(t, issued+1, s.issuer.issued.Load())
	rewrite(t, login.OAuth.ClientSecretFile, secretWord)
	requireDetails(t, problem.AuthenticationFailed, []string{problem.DetailClientSecret}, p.Credentials().Refresh(t.Context()))
	require.Equal(t, issued+1, s.issuer.issued.Load())
	requirePublished(t, sharingProducer(t, s, bearer, topic, p.Credentials()), numbered(1))
	rewrite(t, login.OAuth.ClientSecretFile, clientSecret+"\n\n")
	require.NoError(t, p.Credentials().Refresh(t.Context()))
	require.Equal(t, before, sessionID(t, s, p, topic), "it is the old secret again")
}

// A refused token is replaced before it expires.
func tokenIsRefused(t *testing.T, s *secureCluster) {
	t.Helper()
	p, _ := s.producer(t, bearer, s.trusting(t), s.oauth(t, clientSecret))
	s.issuer.wrongAudience.Store(true)
	defer s.issuer.wrongAudience.Store(false)
	requireRefused(t, problem.AuthenticationFailed, p.Probe(t.Context()))
	s.issuer.wrongAudience.Store(false)
	require.NoError(t, p.Probe(t.Context()))
	requirePublished(t, p, numbered(10))
}

func credentialsComeLate(t *testing.T, s *secureCluster) {
	t.Helper()
	login := plain(t, password)
	remove(t, login.UsernameFile)
	remove(t, login.PasswordFile)
	p, _ := s.producer(t, passwords, s.trusting(t), login)
	missing := []string{problem.DetailUsername, problem.DetailPassword}
	requireDetails(t, problem.CredentialsMissing, missing, p.Probe(t.Context()))
	outcomes, err := publishBatch(t, p, numbered(10))
	requireDetails(t, problem.CredentialsMissing, missing, err)
	requireAll(t, event.Unsent, outcomes)
	rewrite(t, login.UsernameFile, "relay")
	rewrite(t, login.PasswordFile, password)
	require.NoError(t, p.Probe(t.Context()))
	requirePublished(t, p, numbered(10))
}

func rotationWhilePublishing(t *testing.T, s *secureCluster) {
	t.Helper()
	login := plain(t, password)
	p, topic := s.producer(t, passwords, s.trusting(t), login)
	requirePublished(t, p, numbered(100))
	done := make(chan struct{})
	var rotating sync.WaitGroup
	rotating.Go(func() {
		defer close(done)
		for i := range 10 {
			name, word := "relay", password
			if i%2 == 0 {
				name, word = "other", secretWord+"-other"
			}
			_ = volume.Write(filepath.Dir(login.UsernameFile), filepath.Base(login.UsernameFile), name)
			_ = volume.Write(filepath.Dir(login.PasswordFile), filepath.Base(login.PasswordFile), word)
			if err := p.Credentials().Refresh(t.Context()); err != nil {
				t.Errorf("refresh: %v", err)
			}
		}
	})
	sent := 100
	for rotated := false; !rotated; {
		select {
		case <-done:
			rotated = true
		default:
		}
		requirePublished(t, p, numbered(100))
		sent += 100
	}
	rotating.Wait()
	records := consume(t, s.Addresses(), topic)
	require.Len(t, records, sent)
	sessions := map[int64]bool{}
	for _, r := range records {
		sessions[r.ProducerID] = true
	}
	require.Greater(t, len(sessions), 3)
}
