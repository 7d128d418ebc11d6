// Command mutations shows that the tests of the protocol can fail. It puts one
// defect at a time into the statements and the code that keep the guarantees, and
// runs the cheapest test that has to notice it:
//
//	go run ./hack/mutations            all of them, in about an hour on two cores
//	go run ./hack/mutations watermark  those whose name or file has the word
//
// The tree itself is not touched: the defects are overlays of the go command. They
// stand in mutations.go and shards.go; one that a test does not notice asks for another test.
//
// A defect counts as noticed when its test says so itself: not when the code does
// not compile, a statement is no SQL, or the test hangs or panics. The command fails
// when a defect is not noticed, when its text is no longer in its file, and when a
// test fails, or does not run, without any defect.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"text/tabwriter"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if !run(ctx, os.Args[1:]) {
		stop()
		os.Exit(1)
	}
}

func run(ctx context.Context, words []string) (fine bool) {
	chosen := slices.DeleteFunc(slices.Clone(mutations), func(m mutation) bool { return !m.isNamed(words) })
	if len(chosen) == 0 {
		fmt.Fprintln(os.Stderr, "error: no mutation has that name")
		return false
	}
	dir, err := os.MkdirTemp("", "mutations")
	if err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		return false
	}
	defer func() { _ = os.RemoveAll(dir) }()

	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "MUTATION\tWHERE\tTHE TEST THAT FAILED")
	missed := 0
	whole := newWhole(dir)
	for i, m := range chosen {
		fmt.Fprintf(os.Stderr, "%d/%d %s\n", i+1, len(chosen), m.name)
		failed, err := m.try(ctx, dir, whole)
		if err != nil {
			missed++
			failed = "NONE"
			fmt.Fprintf(os.Stderr, "error: %s: %v\n", m.name, err)
		}
		fmt.Fprintf(table, "%s\t%s\t%s\n", m.name, m.change.File, failed)
	}
	_ = table.Flush()
	fmt.Fprintf(os.Stdout, "%d of %d mutations were noticed\n", len(chosen)-missed, len(chosen))
	return missed == 0
}

// isNamed: some word is in the mutation's name or file; no words name all.
func (m mutation) isNamed(words []string) bool {
	return len(words) == 0 || slices.ContainsFunc(words, func(word string) bool {
		return strings.Contains(m.name, word) || strings.Contains(m.change.File, word)
	})
}
