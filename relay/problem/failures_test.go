package problem

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// storedErrors are in users' tables, as released relays have written them. Never edit one.
var storedErrors = map[string][]string{
	FailedTooLarge: {"the record is larger than the topic allows (it has 2097270 bytes uncompressed and kafka.compression is None)"},
	FailedOverOtherLimit: {
		"the record is larger than a segment of the topic (it has 9 bytes",
		"the record does not fit into a request",
		"the record exceeds the broker's request limit of 104857600 bytes before compression",
		"the record is larger than the broker's request limit: it closes the connection above about 9 bytes",
		"the event is too large: its size of 9 bytes or more exceeds the limit of 8",
		"the row is too large to read: PostgreSQL ran out of time or memory, while it answered other queries",
		"the payload is past a limit: it is nested too deeply",
		"headers is past a limit: it has more than 10000 members",
	},
	FailedIllegalTopic: {
		"the event's own topic has an invalid name",
		"the event's topic is not valid in a subject: use letters, digits, '.', '_' and '-'",
		"a column that names the event's topic is NULL",
	},
	FailedNoTopic:        {"the event names no topic, and the fleet has none"},
	FailedTopicMissing:   {"the event's own topic does not exist"},
	FailedTopicForbidden: {`the broker does not let the relay write to the event's own topic "a": grant Write and Describe on it`},
	FailedByBroker: {
		"the broker finds the record invalid: it has no key, which a compacted topic requires",
		"the topic's message format does not allow the record",
		"the record violates a policy of the broker",
		"the event's own topic cannot be written to now: no leader",
	},
	FailedBySchema: {
		`the payload does not fit schema 1 of subject "a-value": $.b is missing`,
		`the key does not fit schema 1 of subject "a-key": $ is not a number`,
	},
	FailedFraming: {
		"the payload begins with a zero byte, but not with the id of a schema that the registry shows to this login; for unframed",
		"the payload is valid both as framed and as unframed Avro; if the application frames it, remove schemaRegistry.avroInput",
	},
	FailedNoSchema: {
		`the schema registry does not have subject "a-value", or hides it from this login`,
		`the schema of version 2 of subject "a-value" cannot be used: it has rules`,
		"read the schema of a framed payload: the schema registry answers 403: its id is unknown, or this login may not read its subject",
	},
	FailedInvalidRow: {
		"the event has no identity: a consumer could not recognise a duplicate",
		"headers is not a JSON object",
		`headers has a name or value with half of a surrogate pair, or other invalid Unicode: "a"`,
		"the event has no CloudEvents type: the column or header of cloudEvents.typeFrom is missing or empty",
		"the event has no record name: the column or header of schemaRegistry.recordNameFrom is missing or empty",
		"the event's topic or record name is not valid in a subject: use letters, digits, '.', '_', '$' and '-'",
	},
	FailedByDatabase: {
		"the row cannot be read: its id, event id or partition key cannot be converted to the encoding UTF-8",
		`the row cannot be claimed: it violates the constraint "a" (SQLSTATE 23514)`,
	},
	FailedPoison: {
		"abandoned: relays repeatedly crashed, the last one while publishing this event alone; it may have been published",
		"abandoned: relays repeatedly crashed or recorded no outcome, the last one while publishing this event alone",
		"a healthy broker did not acknowledge this event, which was sent alone; it may have been published",
	},
	FailedMarked: {"marked as FAILED on request, because of its topic"},
	FailedOther: {
		"", "the record", "abandoned: by the night shift", "java.lang.Exception: the record is larger than the topic allows",
		"the record is larger than the topic of our old publisher", "the schema of our orders has changed",
	},
}

func TestStoredErrorsHaveTheirCauses(t *testing.T) {
	for cause, texts := range storedErrors {
		for _, text := range texts {
			assert.Equal(t, cause, CauseOfFailure(text), text)
		}
	}
	assert.Equal(t, FailedTooLarge, CauseOfFailure(WhyLargerThanTopic[:32]), "a narrow column cuts the error off")
}

func TestEveryTextHasACause(t *testing.T) {
	source, err := os.ReadFile("failures.go")
	require.NoError(t, err)
	texts := regexp.MustCompile(`(?m)^\tWhy\w+ += (".*")$`).FindAllStringSubmatch(string(source), -1)
	require.NotEmpty(t, texts)
	for _, match := range texts {
		text, err := strconv.Unquote(match[1])
		require.NoError(t, err)
		cause := CauseOfFailure(text)
		assert.Contains(t, textsOfCause[cause], text)
	}
}

// acceptedOrigins are the beginnings of reasons that need no text in failures.go.
var acceptedOrigins = []string{
	// These are for outages, which fail no event.
	"event.Postponed", `"the event's schema cannot be read now: "`, "f.registry.WaitForPin(found.key.Subject)",
	// If this fails an event, it is WhySchemaMissing or WhySchemaUnusable.
	"failure.Err.Error()",
	// Only the compare command reads this one.
	`"the event has more than %d bytes"`,
	`""`,
}

// The test follows each reason of an outcome, a settlement or an invalid event back to the text
// with which it begins.
func TestEveryReasonBeginsWithAKnownText(t *testing.T) {
	for _, folder := range []string{"encode", "pipeline", "publish", "publish/wire", "outbox/sqlstore", "outbox/rows", "outbox/shards"} {
		code := parseFolder(t, "../"+folder)
		var origins []string
		for _, file := range code {
			for _, declaration := range file.Decls {
				for _, reason := range reasonsIn(declaration) {
					origins = append(origins, code.origins(declaration, reason)...)
				}
			}
		}
		require.NotEmpty(t, origins, folder)
		for _, origin := range origins {
			isKnown := strings.HasPrefix(origin, "problem.Why") || slices.Contains(acceptedOrigins, origin)
			assert.True(t, isKnown, "a reason in %s begins with %s: add its text to failures.go", folder, origin)
		}
	}
}

func TestStatementsStoreOnlyKnownTexts(t *testing.T) {
	paths, err := filepath.Glob("../outbox/*/sql/*.sql")
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	for _, path := range paths {
		source, err := os.ReadFile(path)
		require.NoError(t, err)
		assert.NotRegexp(t, `(LastError}} = '|left\('[^{])`, string(source), "add the text to failures.go")
	}
}

type goPackage []*ast.File

func parseFolder(t *testing.T, folder string) (code goPackage) {
	t.Helper()
	paths, err := filepath.Glob(folder + "/*.go")
	require.NoError(t, err)
	for _, path := range paths {
		if !strings.HasSuffix(path, "_test.go") {
			file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
			require.NoError(t, err)
			code = append(code, file)
		}
	}
	return code
}

var reasonField = regexp.MustCompile(`(^|\.)(Reason|Invalid)$`)

// reasonsIn returns the values that the declaration gives to the fields Reason and Invalid.
func reasonsIn(declaration ast.Decl) (reasons []ast.Expr) {
	for node := range ast.Preorder(declaration) {
		switch node := node.(type) {
		case *ast.CompositeLit:
			fields := map[string]ast.Expr{}
			for _, element := range node.Elts {
				if field, ok := element.(*ast.KeyValueExpr); ok {
					fields[types.ExprString(field.Key)] = field.Value
				}
			}
			// The broker's other classes of errors are not about one event.
			if class := fields["Class"]; class == nil || types.ExprString(class) == "ClassEvent" {
				reasons = append(reasons, fields["Reason"], fields["Invalid"])
			}
		case *ast.AssignStmt:
			for i, target := range node.Lhs {
				if reasonField.MatchString(types.ExprString(target)) {
					reasons = append(reasons, node.Rhs[min(i, len(node.Rhs)-1)])
				}
			}
		}
	}
	return slices.DeleteFunc(reasons, func(reason ast.Expr) bool { return reason == nil })
}

// origins returns the expressions with which value can begin. It leaves out a reason that is only
// passed on from another field.
func (p goPackage) origins(in ast.Decl, value ast.Expr) []string {
	switch value := value.(type) {
	case *ast.BinaryExpr:
		return p.origins(in, value.X)
	case *ast.SelectorExpr:
		if reasonField.MatchString(value.Sel.Name) {
			return nil
		}
	case *ast.CallExpr:
		if name := types.ExprString(value.Fun); name == "fmt.Sprintf" || name == "aboutHeader" {
			return p.origins(in, value.Args[0])
		}
		if found := p.results(value, 0); found != nil {
			return found
		}
	case *ast.Ident:
		if found, isDeclared := p.values(in, value.Name); isDeclared {
			return found
		}
	}
	return []string{types.ExprString(value)}
}

// values returns the origins of a variable, a constant or a parameter.
func (p goPackage) values(in ast.Decl, name string) (found []string, isDeclared bool) {
	isName := func(e ast.Expr) bool { return types.ExprString(e) == name }
	for node := range ast.Preorder(in) {
		if assignment, ok := node.(*ast.AssignStmt); ok && slices.ContainsFunc(assignment.Lhs, isName) {
			i := slices.IndexFunc(assignment.Lhs, isName)
			if call, ok := assignment.Rhs[0].(*ast.CallExpr); ok && len(assignment.Rhs) < len(assignment.Lhs) {
				found = append(found, p.results(call, i)...)
			} else {
				found = append(found, p.origins(in, assignment.Rhs[i])...)
			}
			isDeclared = true
		}
	}
	if isDeclared {
		return found, true
	}
	function, position := parameterOf(in, name)
	for _, file := range p {
		for _, declaration := range file.Decls {
			_, isGlobal := declaration.(*ast.GenDecl)
			for node := range ast.Preorder(declaration) {
				switch node := node.(type) {
				case *ast.CallExpr:
					if position >= 0 && position < len(node.Args) && calledName(node) == function {
						found, isDeclared = append(found, p.origins(declaration, node.Args[position])...), true
					}
				case *ast.ValueSpec:
					isInScope := position < 0 && (isGlobal || declaration == in)
					if isInScope && len(node.Values) == 1 && node.Names[0].Name == name {
						found, isDeclared = append(found, p.origins(declaration, node.Values[0])...), true
					}
				}
			}
		}
	}
	return found, isDeclared
}

// parameterOf returns the function's name and the parameter's position, or -1 if it has none such.
func parameterOf(declaration ast.Decl, name string) (function string, position int) {
	if f, ok := declaration.(*ast.FuncDecl); ok {
		for _, field := range f.Type.Params.List {
			for _, parameter := range field.Names {
				if parameter.Name == name {
					return f.Name.Name, position
				}
				position++
			}
		}
	}
	return "", -1
}

// results returns the origins of a call's nth result, if the function is one of this package.
func (p goPackage) results(call *ast.CallExpr, nth int) (found []string) {
	for _, file := range p {
		for _, declaration := range file.Decls {
			if f, ok := declaration.(*ast.FuncDecl); !ok || f.Name.Name != calledName(call) {
				continue
			}
			for node := range ast.Preorder(declaration) {
				if result, ok := node.(*ast.ReturnStmt); ok && nth < len(result.Results) {
					found = append(found, p.origins(declaration, result.Results[nth])...)
				}
			}
		}
	}
	return found
}

func calledName(call *ast.CallExpr) string {
	name := types.ExprString(call.Fun)
	return name[strings.LastIndex(name, ".")+1:]
}
