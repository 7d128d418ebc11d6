package controllers

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/report"
)

// The page of conditions lists for each what the code can say: every reason that
// stands in the function which sets the condition, and no other.
func TestCatalogHasEveryRelayReason(t *testing.T) {
	t.Parallel()
	written, documented := writtenReasons(t), documentedReasons(t)
	require.Equal(t, slices.Sorted(maps.Keys(written)), slices.Sorted(maps.Keys(documented)), "conditions")
	for condition, reasons := range written {
		require.Equal(t, slices.Sorted(maps.Keys(reasons)), slices.Sorted(slices.Values(documented[condition])), condition)
	}
}

// documentedReasons are the rows of the page, by its headings.
func documentedReasons(t *testing.T) map[string][]string {
	t.Helper()
	page, err := os.ReadFile("../docs/operations/troubleshooting.md")
	require.NoError(t, err)
	reasons, condition := map[string][]string{}, ""
	row := regexp.MustCompile(`^\| ([A-Z]\w+) \| (True|False|Unknown) \|`)
	for line := range strings.Lines(string(page)) {
		if heading, ok := strings.CutPrefix(line, "## "); ok {
			condition = strings.TrimSpace(heading)
		}
		if found := row.FindStringSubmatch(line); found != nil {
			reasons[condition] = append(reasons[condition], found[1])
		}
	}
	return reasons
}

type names map[string]bool

// constants are those of the code, by their names.
type constants struct{ conditions, reasons, decisions map[string]string }

// writtenReasons reads the code: the method setX sets condition X, with the reasons
// that stand in it.
func writtenReasons(t *testing.T) map[string]names {
	t.Helper()
	files := parsed(t, ".")
	code := constants{
		conditions: stringsOf(parsed(t, "../api/v1alpha1")), reasons: stringsOf(files), decisions: stringsOf(parsed(t, "scaling")),
	}
	found := map[string]names{"Stalled": {}, "Reconciling": {}}
	// What ends a pass early carries its reason into one of these two.
	carriers := map[string]names{"stalledError": found["Stalled"], "waitingError": found["Reconciling"]}
	for _, file := range files {
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				named, _ := strings.CutPrefix(n.Name.Name, "set")
				if condition := code.conditions["Condition"+named]; condition != "" {
					if found[condition] == nil {
						found[condition] = names{}
					}
					maps.Copy(found[condition], code.reasonsIn(n.Body))
				}
			case *ast.CompositeLit:
				if kind, isName := n.Type.(*ast.Ident); isName && carriers[kind.Name] != nil {
					maps.Copy(carriers[kind.Name], code.reasonsIn(n.Elts[0]))
				}
			}
			return true
		})
	}
	for _, table := range tables() {
		for _, a := range table {
			if a.severity == needsUser {
				found["Stalled"][a.reason] = true
			}
		}
	}
	return found
}

func tables() map[string]map[report.Code]remedy {
	return map[string]map[report.Code]remedy{
		"databaseRemedies": databaseRemedies, "schemaRemedies": schemaRemedies, "ownershipRemedies": ownershipRemedies, "brokerRemedies": brokerRemedies,
	}
}

// reasonsIn are those that are named in a piece of code: constants of this package,
// decisions and limits of the scaling, and whole tables of advice.
func (s constants) reasonsIn(code ast.Node) names {
	found := names{}
	ast.Inspect(code, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.SelectorExpr:
			if from, isName := n.X.(*ast.Ident); isName && from.Name == "scaling" && s.decisions[n.Sel.Name] != "" {
				found[s.decisions[n.Sel.Name]] = true
			}
			if n.Sel.Name == "LimitedBy" {
				for name, limit := range s.decisions {
					if strings.HasPrefix(name, "Limit") {
						found[limit] = true
					}
				}
			}
		case *ast.Ident:
			if reason := s.reasons[n.Name]; reason != "" && strings.HasPrefix(n.Name, "reason") {
				found[reason] = true
			}
			if table := tables()[n.Name]; table != nil {
				found[reasonNotReported], found[fallbackRemedy.reason] = true, true // What setHealth adds to a table.
				for _, a := range table {
					found[a.reason] = true
				}
			}
		}
		return true
	})
	return found
}

func parsed(t *testing.T, directory string) (files []*ast.File) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(directory, "*.go"))
	require.NoError(t, err)
	for _, path := range paths {
		// Replays have a page of their own.
		if !strings.HasSuffix(path, "_test.go") && !strings.HasPrefix(path, "outboxreplay") {
			file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
			require.NoError(t, err)
			files = append(files, file)
		}
	}
	return files
}

// stringsOf are the constants of the files that are written as a string.
func stringsOf(files []*ast.File) map[string]string {
	found := map[string]string{}
	for _, file := range files {
		ast.Inspect(file, func(n ast.Node) bool {
			spec, isSpec := n.(*ast.ValueSpec)
			if !isSpec || len(spec.Values) != 1 {
				return true
			}
			if literal, isLiteral := spec.Values[0].(*ast.BasicLit); isLiteral && literal.Kind == token.STRING {
				found[spec.Names[0].Name], _ = strconv.Unquote(literal.Value)
			}
			return true
		})
	}
	return found
}
