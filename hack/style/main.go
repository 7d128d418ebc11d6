// Command style checks three conventions that no linter knows, in all Go and SQL files below the
// current folder that are not generated:
//
//   - The header of an if or a switch may declare variables, and does nothing else. An assignment
//     in a header hides a change of state behind a condition.
//   - In the product's code, an && that is an operand of || has brackets or a name.
//   - A comment on a line of its own is at most 100 columns wide. A tab counts as one column.
//
// It prints each finding as "file:line: message", and exits with 1 if there is any.
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"log"
	"os"
	"path"
	"slices"
	"strings"
	"unicode/utf8"
)

const maxColumns = 100

var (
	// Comments in these folders may have any width: those of api become the CRD's descriptions, and
	// the manual quotes the examples.
	foldersWithWideComments = []string{"api/", "config/examples/"}

	productFolders = []string{"api/", "cmd/", "controllers/", "relay/"}

	// A comment with one of these prefixes is read by a tool, and cannot be wrapped.
	directives = []string{"//go:", "//nolint", "// +kubebuilder"}
)

func main() {
	findings, err := checkTree(os.DirFS("."))
	if err != nil {
		log.Fatal(err)
	}
	for _, finding := range findings {
		fmt.Println(finding)
	}
	if len(findings) > 0 {
		os.Exit(1)
	}
}

func checkTree(tree fs.FS) ([]string, error) {
	var findings []string
	err := fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		hidden := name != "." && strings.HasPrefix(entry.Name(), ".")
		if entry.IsDir() && (hidden || entry.Name() == "node_modules") {
			return fs.SkipDir
		}
		extension := path.Ext(name)
		if entry.IsDir() || hidden || extension != ".go" && extension != ".sql" {
			return nil
		}
		source, err := fs.ReadFile(tree, name)
		if err != nil {
			return err
		}
		if extension == ".sql" {
			findings = append(findings, checkSQL(name, source)...)
			return nil
		}
		found, err := checkGo(name, source)
		findings = append(findings, found...)
		return err
	})
	return findings, err
}

func checkSQL(name string, source []byte) []string {
	// Test data is generated, or records what an earlier release has printed.
	if hasAnyPrefix(name, foldersWithWideComments) || strings.Contains(name, "/testdata/") {
		return nil
	}
	var findings []string
	for i, line := range strings.Split(string(source), "\n") {
		findings = append(findings, checkWidth(name, i+1, line, "--")...)
	}
	return findings
}

func checkGo(name string, source []byte) ([]string, error) {
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, name, source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	if ast.IsGenerated(file) {
		return nil, nil
	}

	var findings []string
	isProduct := hasAnyPrefix(name, productFolders) && !strings.HasSuffix(name, "_test.go")
	for node := range ast.Preorder(file) {
		if isProduct && mixesOperators(node) {
			findings = append(findings, fmt.Sprintf("%s:%d: the condition mixes && and ||; name its parts, or add brackets",
				name, positions.Position(node.Pos()).Line))
		}
		if statement := headerStatement(node); statement != nil && !isDeclaration(statement) {
			findings = append(findings, fmt.Sprintf("%s:%d: the header of an if or switch may only declare with :=; give this statement its own line",
				name, positions.Position(statement.Pos()).Line))
		}
	}

	if hasAnyPrefix(name, foldersWithWideComments) {
		return findings, nil
	}
	// The parser tells comments from lines of a raw string that only look like comments.
	lines := strings.Split(string(source), "\n")
	for _, group := range file.Comments {
		for _, comment := range group.List {
			number := positions.PositionFor(comment.Pos(), false).Line
			findings = append(findings, checkWidth(name, number, lines[number-1], "//")...)
		}
	}
	return findings, nil
}

// checkWidth returns one finding or none. marker is what begins a comment.
func checkWidth(name string, number int, line, marker string) []string {
	width := utf8.RuneCountInString(line)
	if width <= maxColumns || !canBeWrapped(line, marker) {
		return nil
	}
	return []string{fmt.Sprintf("%s:%d: the comment is %d columns wide; wrap it at %d", name, number, width, maxColumns)}
}

// headerStatement returns the statement before the semicolon of an if or a switch, or nil.
func headerStatement(node ast.Node) ast.Stmt {
	switch node := node.(type) {
	case *ast.IfStmt:
		return node.Init
	case *ast.SwitchStmt:
		return node.Init
	case *ast.TypeSwitchStmt:
		return node.Init
	}
	return nil
}

// mixesOperators reports whether node is an || with an && as a bare operand.
func mixesOperators(node ast.Node) bool {
	isAnd := func(operand ast.Expr) bool {
		and, ok := operand.(*ast.BinaryExpr)
		return ok && and.Op == token.LAND
	}
	or, ok := node.(*ast.BinaryExpr)
	return ok && or.Op == token.LOR && (isAnd(or.X) || isAnd(or.Y))
}

func isDeclaration(statement ast.Stmt) bool {
	assignment, ok := statement.(*ast.AssignStmt)
	return ok && assignment.Tok == token.DEFINE
}

// canBeWrapped reports whether the line holds only a comment of several words that is not a
// directive. A single word, such as a URL, has no place to break.
func canBeWrapped(line, marker string) bool {
	line = strings.TrimSpace(line)
	text, isComment := strings.CutPrefix(line, marker)
	return isComment && !hasAnyPrefix(line, directives) && len(strings.Fields(text)) > 1
}

func hasAnyPrefix(s string, prefixes []string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(s, prefix) })
}
