package hack

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

// A step that went on after a failed command would turn failed tests into a green run.
func TestAStepFailsWithItsFirstFailedCommand(t *testing.T) {
	c := newCheckout(t)
	const script = `. hack/lib.sh; RELAYFLEET_TIMES=times; work() { false; true; }; `
	c.fails(script+"part work 1s work; true", "work: FAILED")
	c.fails(script+"in_background true; in_background part work 1s work; await_background; true", "work: FAILED")
}

func TestTheDemoRefusesAFullDiskBeforeItBegins(t *testing.T) {
	c := newCheckout(t)
	c.fails("make demo", "Go is missing")
	c.fake("bin/go", `echo "$HOME/go"`)
	c.fake("bin/df", "echo 900M")
	c.fails("make demo", "has 900 MB free and needs 4 GB")
}

func TestOtherSystemsArePointedToTheQuickstart(t *testing.T) {
	c := newCheckout(t)
	c.fake("mac/uname", "echo Darwin")
	c.fails("PATH=$HOME/mac:$PATH make demo", "docs/quickstart.md")
	c.fails("PATH=$HOME/mac:$PATH make test", "make test-unit")
}

func TestMissingGoUnderSudoSuggestsKeepingThePath(t *testing.T) {
	newCheckout(t).fails("SUDO_USER=ada make demo", `sudo env "PATH=$PATH" make demo`)
}

// newCheckoutWithGo has enough disk space, and a go command that writes its GOFLAGS to the file
// "compiled" and fails if it is given any work.
func newCheckoutWithGo(t *testing.T) checkout {
	t.Helper()
	c := newCheckout(t)
	c.fake("bin/go", `[ "$1" = env ] || { echo "$GOFLAGS" >"$HOME/compiled"; exit 1; }; echo "$HOME/go"`)
	c.fake("bin/df", "echo 90000M")
	return c
}

func TestMissingPackagesAreNamedInOneCommandBeforeCompiling(t *testing.T) {
	c := newCheckoutWithGo(t)
	c.fake("bin/docker", "exit 0")
	require.NoError(t, os.Remove(c.path("bin/curl")))
	const install = "sudo apt-get install --no-install-recommends "
	c.fails("make test", install+"npm default-jre-headless maven curl\n")
	c.fails("make test-all", install+"npm default-jre-headless maven curl kcat openssl postgresql-client")
	c.fails("make demo", install+"curl npm\n")
	require.NoFileExists(t, c.path("compiled"))
}

func TestOldJavaAndMissingCertificatesAreNamedBeforeCompiling(t *testing.T) {
	c := newCheckoutWithGo(t)
	c.fake("bin/npm", "exit 1")
	c.fake("bin/mvn", "exit 1")
	for _, version := range []string{"1.8.0_412", "11.0.23"} {
		c.fake("bin/java", `echo 'openjdk version "`+version+`" 2024-04-16' >&2`)
		c.fails("make test", "Kafka needs Java 17 or newer")
	}
	c.fake("bin/dpkg-query", "exit 1")
	c.fails("make test", "--no-install-recommends ca-certificates\n")
	require.NoFileExists(t, c.path("compiled"))
}

func TestNPMOfWindowsCountsAsMissing(t *testing.T) {
	c := newCheckoutWithGo(t)
	c.fake("bin/npm", "exit 1")
	c.fails("make demo", "download Go modules")
	c.write("bin/npm.cmd", "")
	c.fails("make demo", "Node.js for Linux")
	c.fails("make test", "--no-install-recommends npm ")
}

func TestDemoSharesTheFlagsOfTheTestsOnlyWithACluster(t *testing.T) {
	c := newCheckoutWithGo(t)
	c.fake("bin/npm", "exit 1")
	c.fake("hack/cluster/cluster", `echo "$CLUSTER"`)
	flagsOf := func(line string) string {
		c.fails(line, "Go modules cannot be downloaded")
		flags, err := os.ReadFile(c.path("compiled"))
		require.NoError(t, err)
		return string(flags)
	}
	ofTests := flagsOf(". hack/lib.sh; use_test_flags; download_modules .")
	require.Equal(t, ofTests, flagsOf("CLUSTER=kind make demo"))
	require.Contains(t, flagsOf("CLUSTER=none make demo"), "-gcflags=all=-dwarf=false -c=1 -N -l")
}
