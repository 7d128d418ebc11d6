package avro

import (
	"bytes"
	"strings"
)

// encodeUnion takes a plain value, or one that is tagged as in Avro's JSON encoding: {"branch": value}. Of the branches that fit a
// scalar it takes the closest. An object must fit in only one way, because its branch has a meaning.
func (e *encoder) encodeUnion(n *node, at int) *misfit {
	choice := unionChoice{start: len(e.out), end: len(e.out)}
	kind := e.values[at].kind
	for i, branch := range n.branches {
		if branch.takes(kind) {
			e.tryBranch(&choice, n, i, at)
		}
	}
	if kind == '{' && e.count(at) == 1 {
		if i := n.branchNamed(string(e.scalar(at + 1))); i >= 0 {
			choice.failure = nil // The tag says which branch is meant.
			e.tryBranch(&choice, n, i, at+2)
		}
	}
	switch {
	case len(choice.fitting) > 1 && kind == '{':
		return refuse("fits several branches of its union (" + strings.Join(choice.fitting, ", ") + `): write it as {"BRANCH": value}`)
	case len(choice.fitting) > 0:
		return nil
	case choice.failure != nil:
		return choice.failure
	default:
		return n.wrongType(kind)
	}
}

// unionChoice has the best encoding so far between start and end of the output.
type unionChoice struct {
	start, end int
	distance   int
	fitting    []string
	// failure is that of the branch that got furthest.
	failure *misfit
}

func (e *encoder) tryBranch(c *unionChoice, union *node, i, at int) {
	branch := union.branches[i]
	e.out = appendLong(e.out, int64(i))
	if failure := e.encode(branch, at); failure != nil {
		if c.failure == nil || len(failure.path) > len(c.failure.path) {
			c.failure = failure
		}
	} else {
		if distance := e.distance(branch, at); len(c.fitting) == 0 || distance < c.distance {
			c.distance, c.end = distance, c.start+copy(e.out[c.start:], e.out[c.end:])
		}
		c.fitting = append(c.fitting, branch.name)
	}
	e.out = e.out[:c.end]
}

// distance is lowest for the type that a JSON value most likely had in the application. The schema's order decides between equals.
func (e *encoder) distance(n *node, at int) int {
	const exact, near, far, farthest = 0, 1, 2, 3
	isInteger := n.kind == "int" || n.kind == "long"
	switch kind := e.values[at].kind; {
	case kind == '0' && n.kind == "double":
		return near
	case kind == '0' && n.kind == "float":
		return far
	case kind == '0' && isInteger && (n.isTime() || bytes.ContainsAny(e.scalar(at), ".eE")):
		return farthest
	case kind == '"' && n.kind == "string" && n.logicalType != "uuid":
		return near
	case kind == '"' && n.isDecimal():
		return far
	case kind == '"' && (isInteger && !n.isTime() || n.kind == "bytes" || n.kind == "fixed" && !n.isUUID()):
		return farthest
	default:
		return exact
	}
}
