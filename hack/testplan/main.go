// Command testplan decides which tests belong to `make test`: those that need no server, and those
// that the section "Tests" of the invariants page names. It prints a line for each test of the
// module in the current folder, with "core" or "rest", the package and the test's name.
package main

import (
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
)

const invariantsPage = "docs/contributing/invariants.md"

func main() {
	tests, err := plan(".")
	if err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
	for _, t := range tests {
		part := "rest"
		if t.isCore {
			part = "core"
		}
		fmt.Println(part, t.pkg, t.name)
	}
}

type test struct {
	symbol

	needsServer, isCore bool
	// shows lists the invariants for which the page names the test.
	shows []string
}

func plan(root string) ([]test, error) {
	tests, err := findTests(root)
	if err != nil {
		return nil, err
	}
	page, err := os.ReadFile(path.Join(root, invariantsPage))
	if err != nil {
		return nil, err
	}
	if err := markNamed(tests, string(page)); err != nil {
		return nil, err
	}
	// go test selects by name alone, so tests that share a name must be in the same part.
	isNamed, needsServer := map[string]bool{}, map[string]bool{}
	for _, t := range tests {
		isNamed[t.name] = isNamed[t.name] || len(t.shows) > 0
		needsServer[t.name] = needsServer[t.name] || t.needsServer
	}
	for i, t := range tests {
		tests[i].isCore = isNamed[t.name] || !needsServer[t.name]
	}
	return tests, nil
}

var (
	tableRow = regexp.MustCompile("(?m)^\\| (I\\d+) \\| `(.+?)` \\|(.*)")
	testName = regexp.MustCompile("`(Test\\w+)`")
)

func markNamed(tests []test, page string) error {
	_, section, _ := strings.Cut(page, "\n## Tests\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for _, row := range tableRow.FindAllStringSubmatch(section, -1) {
		invariant, folder := row[1], row[2]
		for _, name := range testName.FindAllStringSubmatch(row[3], -1) {
			i := slices.IndexFunc(tests, func(t test) bool { return t.symbol == symbol{path.Join(module, folder), name[1]} })
			if i < 0 {
				return fmt.Errorf("%s names %s, which is not in %s or needs a build tag", invariantsPage, name[1], folder)
			}
			tests[i].shows = append(tests[i].shows, invariant)
		}
	}
	return nil
}
