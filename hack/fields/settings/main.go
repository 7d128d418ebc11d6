// Command settings prints docs/reference/settings.md from the types and comments of the Go files
// given as arguments.
package main

import (
	_ "embed"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"log"
	"os"
	"reflect"
	"strings"
	"text/template"
)

//go:embed page.tmpl
var page string

// source has the declarations of the package, by the name of their type.
type source struct {
	structs map[string]*ast.StructType
	// constants are the values of each string type.
	constants map[string][]string
}

type row struct{ Path, Type, Default, Description string }

func main() {
	if err := run(os.Args[1:]); err != nil {
		log.Fatal(err)
	}
}

func run(paths []string) error {
	s := source{map[string]*ast.StructType{}, map[string][]string{}}
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments)
		if err != nil {
			return err
		}
		if !strings.HasSuffix(path, "_test.go") {
			ast.Inspect(file, s.add)
		}
	}
	rows, err := s.rows("", "Settings")
	if err != nil {
		return err
	}
	return template.Must(template.New("page").Parse(page)).Execute(os.Stdout, rows)
}

func (s source) add(node ast.Node) (descend bool) {
	switch n := node.(type) {
	case *ast.TypeSpec:
		s.structs[n.Name.Name], _ = n.Type.(*ast.StructType)
	case *ast.ValueSpec:
		if name, typed := n.Type.(*ast.Ident); typed && len(n.Values) == 1 {
			s.constants[name.Name] = append(s.constants[name.Name], strings.Trim(types.ExprString(n.Values[0]), `"`))
		}
	case *ast.FuncDecl:
		return false
	}
	return true
}

// rows lists the keys of a struct, depth first. Keys without a comment are listed in the row of
// their parent.
func (s source) rows(prefix, typeName string) (rows []row, err error) {
	for _, field := range s.keys(typeName, true) {
		goType := strings.TrimPrefix(types.ExprString(field.Type), "*")
		element := strings.TrimPrefix(goType, "[]")
		r := row{Path: prefix + key(field), Type: s.describeType(goType)}
		r.Description, r.Default = describe(field)
		if bare := s.keys(element, false); len(bare) > 0 {
			r.Description += " Keys: " + codeList(bare, key) + "."
		}
		below, err := s.rows(r.Path+".", element)
		if err != nil {
			return nil, err
		}
		rows = append(append(rows, r), below...)
	}
	if bare := s.keys(typeName, false); prefix == "" && len(bare) > 0 {
		return nil, fmt.Errorf("%s of Settings needs a comment", codeList(bare, key))
	}
	return rows, nil
}

func (s source) keys(typeName string, commented bool) (fields []*ast.Field) {
	if s.structs[typeName] == nil {
		return nil
	}
	for _, field := range s.structs[typeName].Fields.List {
		if key(field) != "" && (field.Doc != nil) == commented {
			fields = append(fields, field)
		}
	}
	return fields
}

func key(field *ast.Field) string {
	if field.Tag == nil {
		return ""
	}
	name, _, _ := strings.Cut(reflect.StructTag(strings.Trim(field.Tag.Value, "`")).Get("json"), ",")
	return name
}

// describe splits a comment of the form "Name is text. Default: value." into two table cells.
func describe(field *ast.Field) (description, fallback string) {
	text := strings.ReplaceAll(strings.Join(strings.Fields(field.Doc.Text()), " "), "|", `\|`)
	for _, prefix := range []string{field.Names[0].Name + " ", "is ", "are "} {
		text = strings.TrimPrefix(text, prefix)
	}
	description, fallback, _ = strings.Cut(text, " Default: ")
	return strings.ToUpper(description[:1]) + description[1:], strings.TrimSuffix(fallback, ".")
}

func (s source) describeType(goType string) string {
	switch element, isList := strings.CutPrefix(goType, "[]"); {
	case isList:
		return "list of " + s.describeType(element) + "s"
	case s.structs[goType] != nil:
		return "object"
	case strings.HasPrefix(goType, "map["):
		return "map"
	case strings.HasPrefix(goType, "int"):
		return "integer"
	case goType == "bool":
		return "boolean"
	case s.constants[goType] != nil:
		return codeList(s.constants[goType], func(value string) string { return value })
	default:
		return goType
	}
}

func codeList[T any](items []T, text func(T) string) string {
	words := make([]string, len(items))
	for i, item := range items {
		words[i] = "`" + text(item) + "`"
	}
	return strings.Join(words, ", ")
}
