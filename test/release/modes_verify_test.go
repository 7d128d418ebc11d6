//go:build verify

//verify:check release/snapshot

package release

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// newCloneOfEmptyProgram is for tests of the scripts alone: it saves eight links of the real
// program.
func newCloneOfEmptyProgram(t *testing.T) clone {
	t.Helper()
	c := newClone(t)
	c.run(t, `echo 'package main; func main() {}' >main.go
		git -c user.name=test -c user.email=test@example.com commit --quiet --all --message empty
		git tag --force "$VERSION"`)
	return c
}

// Sigstore and GitHub cannot be reached, so this checks only what their clients are asked to do.
func TestPublicationSignsWithoutKeyAndDraftsTheRelease(t *testing.T) {
	c := newCloneOfEmptyProgram(t)
	registry, cache := startRegistry(t, c.shell), t.TempDir()
	s := c.with("CACHE="+cache, "REGISTRY="+registry)
	fakes := s.run(t, `mkdir "$CACHE/programs"
		cp -Rs $(hack/fetch goreleaser syft crane cosign helm kubectl) "$CACHE/programs"
		rm "$CACHE"/programs/cosign-*/cosign
		echo "$CACHE"/programs/cosign-*`)
	for _, name := range []string{"cosign", "gh"} {
		require.NoError(t, os.WriteFile(filepath.Join(fakes, name), []byte("#!/bin/sh\necho "+name+` "$@" >>"$CACHE/calls"`), 0o700))
	}
	s.run(t, `signer=$(. config/release.env; echo "${SIGNER#https://github.com/}")
		export GITHUB_SERVER_URL=https://github.com GITHUB_WORKFLOW_REF=$signer@refs/tags/$VERSION RELAYFLEET_CACHE=$CACHE
		PUBLISH=1 make release VERSION="$VERSION"`)

	calls := s.run(t, `cat "$CACHE/calls"`)
	identity := s.run(t, `. config/release.env; `+documented(t, "identity=")+`echo "${identity[@]}"`)
	chart := s.run(t, `crane digest --full-ref "$REGISTRY/charts/relayfleet:${VERSION#v}"`)
	for _, subject := range []string{s.run(t, "cat dist/release/image.txt"), chart} {
		require.Contains(t, calls, "cosign sign --yes "+subject+"\ncosign verify "+identity+" "+subject+"\n")
	}
	require.Contains(t, calls, "cosign sign-blob --yes --bundle dist/release/checksums.txt.sigstore.json dist/release/checksums.txt\n")
	require.Regexp(t, "\ngh release create "+c.version+" --repo "+c.repository+" --draft .* "+s.run(t, "echo dist/release/*")+"$", calls)
}

func TestSnapshotOfAnotherVersionStartsItsOwnRegistry(t *testing.T) {
	c := newCloneOfEmptyProgram(t)
	c.run(t, `printf '# Changelog\n\n## Unreleased\n\nLater.\n\n## v9.0.0-rc.1 (today)\n\n[a](a.md#b) [b](https://example.com/b)\n\n## v8.0.0\n\nOld.\n' >CHANGELOG.md`)
	require.Contains(t, c.run(t, "make release VERSION=v9.0.0-rc.1"), "checksums.txt.sigstore.json")
	require.Equal(t, "[a]("+c.repository+"/blob/v9.0.0-rc.1/a.md#b) [b](https://example.com/b)", c.run(t, "cat dist/release/notes.md"))
	require.Regexp(t, `image: 127\.0\.0\.1:\d+/relayfleet/relayfleet:v9\.0\.0-rc\.1\n`, c.run(t, "cat dist/release/install.yaml"))
	c.fails(t, `crane manifest "$(<dist/release/image.txt)"`, "connection refused")
}

func TestRefusals(t *testing.T) {
	c := newClone(t)
	for _, version := range []string{"", "0.1.0", "v1.2", "v01.2.3", "v1.2.3+4", "v1.2.3-01"} {
		c.fails(t, "make release VERSION="+version, "VERSION must look like .* is '"+regexp.QuoteMeta(version)+"'")
	}
	c.fails(t, `REGISTRY=registry.invalid/team make release VERSION="$VERSION"`, "a snapshot pushes only to loopback")

	const publish = `PUBLISH=1 REGISTRY=127.0.0.1:1 GITHUB_WORKFLOW_REF= make release VERSION="$VERSION"`
	c.fails(t, "VERSION=v99.0.0; "+publish, "config/release.env names version")
	c.fails(t, publish, "only the workflow")
	tools := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(tools, "gh"), []byte("#!/bin/sh\necho '{\"tagName\": \"'$3'\"}'"), 0o700))
	c.with("TOOLS="+tools).fails(t, `signer=$(. config/release.env; echo "${SIGNER#https://github.com/}")
		export PATH=$TOOLS:$PATH GITHUB_SERVER_URL=https://github.com GITHUB_WORKFLOW_REF=$signer@refs/tags/$VERSION
		PUBLISH=1 REGISTRY=127.0.0.1:1 make release VERSION="$VERSION"`, "the release v.* exists")
	c.fails(t, "touch changed; "+publish, "the checkout has changes")
	c.fails(t, `git tag --delete "$VERSION"; `+publish, "is not on the commit")
	c.fails(t, "echo REGISTRY=registry.invalid >>config/release.env; "+publish, "make generated")
	c.fails(t, `echo >CHANGELOG.md; make release VERSION="$VERSION"`, "CHANGELOG.md has no text")
}

func TestWorkflowPassesActionlint(t *testing.T) {
	require.Empty(t, newClone(t).run(t, "actionlint"))
}
