package avro

import (
	"bytes"
	"slices"
	"strings"
)

// encodeUnion chooses a branch of a union and encodes the value with it. The value is plain, or
// tagged as in Avro's JSON encoding: {"branch": value}. Branches that fit without rounding are
// preferred. Among those, a scalar gets the closest type (see distance). An object that fits
// several is an error, because the branch tells consumers what the object is.
func (e *encoder) encodeUnion(n *node, at int) *misfit {
	choice := unionChoice{start: len(e.out), end: len(e.out)}
	kind, wasInexact, ignoredMembers := e.Kind(at), e.isInexact, e.ignoresMembers
	e.ignoresMembers = false // The members are what tells the branches apart.
	e.stepsLeft -= len(n.branches) / cheapPerStep
	for i, branch := range n.branches {
		if branch.takes(kind) {
			e.tryBranch(&choice, n, i, at)
		}
	}
	// The object is not empty, and it ends where its first value (at+2) ends.
	hasOneMember := kind == '{' && e.Next(at) > at+1 && e.Next(at+2) == e.Next(at)
	if hasOneMember {
		e.tryTagged(&choice, n, at)
	}
	e.isInexact, e.ignoresMembers = wasInexact || choice.isInexact, ignoredMembers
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

// unionChoice tracks the best branch found so far. Its encoding is in encoder.out[start:end].
type unionChoice struct {
	start, end int
	distance   int
	isInexact  bool
	// fitting names the branches that accept the value. Branches that lose precision are listed
	// only if none fits exactly.
	fitting []string
	// failure is the error of the branch that got deepest into the value.
	failure *misfit
}

// tryTagged tries to encode an object with one member as a tagged value: {"branch": value}.
func (e *encoder) tryTagged(c *unionChoice, union *node, at int) {
	tag, value := at+1, at+2
	switch i := union.branchNamed(string(e.scalar(tag))); {
	case i < 0:
	case e.Kind(value) == '"' && union.branches[i].mayBeCodePoints(e.scalar(value)):
		c.fitting = nil // The value is ambiguous even if a map branch fits it.
		c.failure = refuse("is a tagged string, which Avro's own JSON encoding reads as another decimal: " +
			"write a number, or leave out the tag")
	default:
		c.failure = nil // The tag says which branch is meant.
		e.tryBranch(c, union, i, value)
	}
}

func (e *encoder) tryBranch(c *unionChoice, union *node, i, at int) {
	branch := union.branches[i]
	e.out, e.isInexact = appendLong(e.out, int64(i)), false
	failure := e.encode(branch, at)
	// In a union that also has string, a truncated time counts as exact. Otherwise the last digits of
	// a timestamp would decide whether it is sent as a time or as a string.
	isInexact := e.isInexact
	if isInexact && branch.isTime() && slices.ContainsFunc(union.branches, (*node).isPlainString) {
		isInexact = false
	}
	switch {
	case failure != nil:
		if c.failure == nil || len(failure.path) > len(c.failure.path) {
			c.failure = failure
		}
	case len(c.fitting) > 0 && isInexact && !c.isInexact:
		// This branch loses precision and an earlier one fits exactly, so the earlier one stays.
	default:
		if c.isInexact && !isInexact {
			c.fitting = c.fitting[:0]
		}
		if distance := e.distance(branch, at); len(c.fitting) == 0 || distance < c.distance {
			c.distance, c.isInexact, c.end = distance, isInexact, c.start+copy(e.out[c.start:], e.out[c.end:])
		}
		c.fitting = append(c.fitting, branch.name)
	}
	e.out = e.out[:c.end]
}

func (n *node) isPlainString() bool { return n.kind == "string" && n.logicalType != "uuid" }

func (n *node) isBinary() bool { return n.kind == "bytes" || (n.kind == "fixed" && !n.isUUID()) }

// distance ranks how well the union branch n suits a JSON value; the lowest wins. For example, 5
// prefers int to double, and "5" prefers string to long. In a tie, the earlier branch wins. Call it
// right after encoding the value as n, because it reads e.isInexact.
func (e *encoder) distance(n *node, at int) int {
	const exact, cutFinely, cutCoarsely, near, far, farthest = 0, 1, 2, 3, 4, 5
	isInteger := n.kind == "int" || n.kind == "long"
	switch kind := e.Kind(at); {
	case e.isInexact && n.kind == "long":
		return cutFinely
	case e.isInexact && n.kind == "int":
		return cutCoarsely
	case n.kind == "double":
		return near
	case n.kind == "float":
		return far
	case kind == '0' && isInteger:
		if n.isTime() || bytes.ContainsAny(e.scalar(at), ".eE") {
			return farthest
		}
		return exact
	case n.isPlainString():
		return near
	case kind == '"' && n.isDecimal():
		return far
	case kind == '"' && isInteger && !n.isTime():
		// A JSON string is read as a plain integer only as a last resort.
		return farthest
	case kind == '"' && n.isBinary():
		return farthest
	default:
		return exact
	}
}
