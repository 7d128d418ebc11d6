// Command figures writes the manual's charts and tables from the benchmark's results in
// docs/benchmarks.json.
//
// A table replaces the lines between "<!-- figures: NAME -->" and "<!-- end of figures -->" in
// README.md or docs/benchmarks.md. Run the command in the repository's root; hack/generate.sh does.
package main

import (
	"errors"
	"fmt"
	"log"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/relayfleet/relayfleet/test/bench/results"
)

const resultsFile = "docs/benchmarks.json"

var pages = []string{"README.md", "docs/benchmarks.md"}

var markedTable = regexp.MustCompile(`(?s)(<!-- figures: ([a-z-]+) -->\n).*?(<!-- end of figures -->)`)

func main() {
	log.SetFlags(0)
	files, err := generate(".")
	if err != nil {
		log.Fatal(err)
	}
	for file, text := range files {
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			log.Fatal(err)
		}
	}
}

// generate returns the text of each chart and page, by its path from root.
func generate(root string) (map[string]string, error) {
	run, err := results.Read(filepath.Join(root, resultsFile))
	if err != nil {
		return nil, err
	}
	if !run.Finished {
		return nil, errors.New(resultsFile + " is from a run that did not finish")
	}
	if len(run.Errors) > 0 {
		return nil, fmt.Errorf("%s is from a run with errors: %q", resultsFile, run.Errors)
	}
	files := map[string]string{
		"docs/images/chart-latency.svg":      latencyChart(run).svg(),
		"docs/images/chart-drain.svg":        drainChart(run).svg(),
		"docs/images/chart-database-cpu.svg": databaseCPUChart(run).svg(),
	}
	unplaced := tables(run)
	for _, page := range pages {
		text, err := os.ReadFile(filepath.Join(root, page))
		if err != nil {
			return nil, err
		}
		files[page], err = placeTables(string(text), unplaced)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", page, err)
		}
	}
	if len(unplaced) > 0 {
		return nil, fmt.Errorf("no page has a marker for the tables %v", slices.Sorted(maps.Keys(unplaced)))
	}
	return files, nil
}

// placeTables fills the markers of a page. It removes each placed table from unplaced, so that a
// figure stands once.
func placeTables(page string, unplaced map[string]table) (string, error) {
	var errs []error
	page = markedTable.ReplaceAllStringFunc(page, func(marked string) string {
		match := markedTable.FindStringSubmatch(marked)
		begin, name, end := match[1], match[2], match[3]
		t, isKnown := unplaced[name]
		if !isKnown {
			errs = append(errs, fmt.Errorf("table %s is unknown, or has two markers", name))
		} else if len(t.rows) == 0 {
			errs = append(errs, fmt.Errorf("%s has no results for table %s; run all parts of the benchmark", resultsFile, name))
		}
		delete(unplaced, name)
		return begin + "\n" + t.markdown() + "\n" + end
	})
	return page, errors.Join(errs...)
}
