package hack

import (
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/test/kit/service"
)

// wordsOf returns the output of a command that runs in the root of the repository.
func wordsOf(t *testing.T, program string, args ...string) []string {
	t.Helper()
	service.Need(t)
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir = ".."
	output, err := cmd.Output()
	require.NoError(t, err)
	return strings.Fields(string(output))
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(path.Join("..", file))
	require.NoError(t, err)
	return string(text)
}

var (
	buildLine    = regexp.MustCompile(`(?m)^//go:build .*`)
	checkLine    = regexp.MustCompile(`(?m)^//verify:check (.*)$`)
	testFunction = regexp.MustCompile(`(?m)^func Test\w*\(.*testing\.T\)`)
)

// knownConstraints are those that a test file may have. "record" is for one that writes test data.
var knownConstraints = []string{"", "!nomanager", "verify", "record"}

func TestEverySlowTestBelongsToACheck(t *testing.T) {
	checks := wordsOf(t, "hack/verify", "--list")
	for _, file := range wordsOf(t, "find", ".", "-name", "*_test.go") {
		code := read(t, file)
		constraint := strings.TrimPrefix(buildLine.FindString(code), "//go:build ")
		assert.Contains(t, knownConstraints, constraint, "%s: nothing runs tests with this build constraint", file)
		isSlow := constraint == "verify"
		assert.Equal(t, isSlow, strings.HasSuffix(file, "_verify_test.go"), "%s: the tag verify and the suffix _verify_test.go go together", file)
		lines := checkLine.FindAllStringSubmatch(code, -1)
		assert.Equal(t, isSlow && testFunction.MatchString(code), len(lines) > 0, "%s: slow tests, and only they, need a line //verify:check", file)
		for _, line := range lines {
			assert.Contains(t, checks, line[1], file)
			assert.True(t, runsSlowTests(t, line[1], path.Dir(file)), "%s: the function of %s does not call slow_tests", file, line[1])
		}
	}
}

// runsSlowTests reports whether a check runs the tests that name it. It does if it has no function,
// or one that leads to slow_tests or to the folder's own script.
func runsSlowTests(t *testing.T, check, folder string) bool {
	t.Helper()
	const withCallees = `. hack/checks.sh; body=$(declare -f "$0") || exec echo slow_tests; echo "$body"; declare -f $body || true`
	code := strings.Join(wordsOf(t, "bash", "-c", withCallees, check), " ")
	return strings.Contains(code, "slow_tests") || strings.Contains(code, folder+"/run")
}

func TestEveryCheckWithAFunctionIsListed(t *testing.T) {
	functions := wordsOf(t, "bash", "-c", ". hack/checks.sh; compgen -A function | grep /")
	require.Subset(t, wordsOf(t, "hack/verify", "--list"), functions)
}

func TestWorkflowsRunEveryArea(t *testing.T) {
	var areas []string
	for _, check := range wordsOf(t, "hack/verify", "--list") {
		if area := path.Dir(check); area != "measurements" && !slices.Contains(areas, area) {
			areas = append(areas, area)
		}
	}
	var scheduled []string
	for _, name := range []string{"nightly", "weekly"} {
		var workflow struct {
			Jobs map[string]struct {
				Strategy struct{ Matrix map[string][]string }
			}
		}
		require.NoError(t, yaml.Unmarshal([]byte(read(t, ".github/workflows/"+name+".yaml")), &workflow))
		scheduled = append(scheduled, workflow.Jobs["verify"].Strategy.Matrix["area"]...)
	}
	require.ElementsMatch(t, areas, scheduled)
}

// A Go that is newer than the toolchain of go.mod ignores that line, and newcomers often have one.
func TestOneJobUsesTheStableGo(t *testing.T) {
	require.Contains(t, read(t, ".github/workflows/ci.yaml"), "go-version: stable")
}

// newCheckoutWithChecks has a go command that only prints its arguments.
func newCheckoutWithChecks(t *testing.T, checks string) checkout {
	t.Helper()
	c := newCheckout(t)
	c.write("hack/checks.sh", "WITHOUT_TEST_FLAGS=(); install_test_programs() { :; }\n"+checks)
	c.fake("bin/git", `[ "$1" = status ] || echo abc`)
	c.fake("bin/go", `case $1 in test) echo "$@" ;; run) cat ;; esac`)
	c.write("shop/a_verify_test.go", "//verify:check area/marked\nfunc TestA(t *testing.T) {}\nfunc TestB(t *testing.T) {}\n")
	return c
}

func TestSelectionThatMatchesNothingFails(t *testing.T) {
	c := newCheckoutWithChecks(t, `CHECKS=(area/{marked,empty,stale}); area/stale() { named_tests ./shop 'TestA TestGone'; }`)
	c.succeeds("hack/verify area/marked", "-run ^(TestA|TestB)$ ./shop")
	c.fails("hack/verify area/empty", "no file has the line //verify:check area/empty")
	c.fails("hack/verify area/stale", "no test whose name starts with TestGone")
	c.fails("hack/verify area/marked are", "there is no area or check 'are'")
}

func TestCheckFailsWithItsFirstFailedCommandAndTheOthersRun(t *testing.T) {
	c := newCheckoutWithChecks(t, `CHECKS=(area_1/broken area_2/fine); area_1/broken() { false; true; }; area_2/fine() { true; }`)
	c.fails("hack/verify area", "passed in")
	c.fails("hack/verify area", "passed earlier")
	c.succeeds("hack/verify area_2", "passed earlier")
}
