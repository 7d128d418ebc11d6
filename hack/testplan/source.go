package main

import (
	"fmt"
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
)

const (
	module = "github.com/relayfleet/relayfleet"
	// serviceKit has Need, which every test calls before it uses a server or another program.
	serviceKit = module + "/test/kit/service"
)

// symbol is a function, method or variable of a package.
type symbol struct{ pkg, name string }

// source says which symbols refer to which. It goes by names, because types would have to be
// compiled first. If that misjudges a test, the test still runs, only in the other part.
type source struct {
	users map[symbol][]symbol
	tests []test
}

// findTests returns the tests, fuzz targets and examples that need no build tag.
func findTests(root string) ([]test, error) {
	const files = `{{range .GoFiles}}{{.}} {{end}}{{range .TestGoFiles}}{{.}} {{end}}{{range .XTestGoFiles}}{{.}} {{end}}`
	list := exec.Command("go", "-C", root, "list", "-find", "-f", "{{.ImportPath}} "+files, "./...")
	list.Stderr = os.Stderr
	output, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("list the packages: %w", err)
	}
	s := source{users: map[symbol][]symbol{}}
	for line := range strings.Lines(string(output)) {
		fields := strings.Fields(line)
		for _, name := range fields[1:] {
			if err := s.read(fields[0], path.Join(root, strings.TrimPrefix(fields[0], module), name)); err != nil {
				return nil, err
			}
		}
	}
	needsServer := map[symbol]bool{}
	s.markUsers(symbol{serviceKit, "Need"}, needsServer)
	for i, t := range s.tests {
		s.tests[i].needsServer = needsServer[t.symbol]
	}
	return s.tests, nil
}

func (s *source) markUsers(used symbol, marked map[symbol]bool) {
	for _, user := range s.users[used] {
		if !marked[user] {
			marked[user] = true
			s.markUsers(user, marked)
		}
	}
}

var testFunction = regexp.MustCompile(`^(Test|Fuzz)($|[^a-z])`)

// isRunByGoTest is false for an example without an output comment, which is only compiled.
func isRunByGoTest(function string, examples []*doc.Example) bool {
	if testFunction.MatchString(function) {
		return function != "TestMain"
	}
	return slices.ContainsFunc(examples, func(e *doc.Example) bool {
		return function == "Example"+e.Name && (e.Output != "" || e.EmptyOutput)
	})
}

func (s *source) read(pkg, filename string) error {
	file, err := parser.ParseFile(token.NewFileSet(), filename, nil, parser.ParseComments)
	if err != nil {
		return err
	}
	isTestFile, examples := strings.HasSuffix(filename, "_test.go"), doc.Examples(file)
	imports := map[string]string{}
	for _, spec := range file.Imports {
		imported := strings.Trim(spec.Path.Value, `"`)
		if spec.Name != nil {
			imports[spec.Name.Name] = imported
		} else {
			imports[path.Base(imported)] = imported
		}
	}
	ast.Inspect(file, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.FuncDecl:
			declared := symbol{pkg, node.Name.Name}
			if node.Recv != nil {
				declared.name = "." + declared.name
			} else if isTestFile && isRunByGoTest(declared.name, examples) {
				s.tests = append(s.tests, test{symbol: declared})
			}
			s.addUses(declared, node, file, imports)
		case *ast.ValueSpec:
			for _, name := range node.Names {
				s.addUses(symbol{pkg, name.Name}, node, file, imports)
			}
		default:
			return true
		}
		return false
	})
	return nil
}

// addUses notes what a declaration refers to. A method's name begins with a dot, and is only
// looked for in the same package.
func (s *source) addUses(user symbol, declaration ast.Node, file *ast.File, imports map[string]string) {
	add := func(used symbol) { s.users[used] = append(s.users[used], user) }
	var visit func(ast.Node) bool
	visit = func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.SelectorExpr:
			if left, isName := node.X.(*ast.Ident); isName && imports[left.Name] != "" {
				add(symbol{imports[left.Name], node.Sel.Name})
			} else {
				add(symbol{user.pkg, "." + node.Sel.Name})
				ast.Inspect(node.X, visit)
			}
			return false
		case *ast.Ident:
			if isLocal := node.Obj != nil && file.Scope.Lookup(node.Name) != node.Obj; !isLocal {
				add(symbol{user.pkg, node.Name})
			}
		}
		return true
	}
	ast.Inspect(declaration, visit)
}
