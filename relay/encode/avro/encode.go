package avro

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/relayfleet/relayfleet/relay/encode/jsondoc"
	"github.com/relayfleet/relayfleet/relay/limit"
)

// encoder holds the state for converting one JSON payload to Avro.
type encoder struct {
	*jsondoc.Document

	out []byte
	// members is a stack with an entry for each field of the records that are being encoded. The
	// entry is the index of the field's value in the JSON document, or 0 if the field is absent.
	members []int
	// isInexact is set if the current branch of a union has rounded a number, cut a time, or read a
	// string as NaN or an infinity.
	isInexact bool
	// ignoresMembers suppresses errors about unknown and missing fields, except within a union.
	ignoresMembers bool
	// stepsLeft and maxOut stop nested unions and repeated defaults from taking time and memory
	// without bound.
	stepsLeft, maxOut int
	// exceeded is the error of a limit that was exceeded. It stays set even if another branch of a
	// union would be within the limits.
	exceeded error
}

var encoders = sync.Pool{New: func() any { return new(encoder) }}

const (
	// maxSteps limits the work of encoding one payload to about two seconds. The largest payload needs
	// half of that, unless its unions have many records to try.
	maxSteps = 12_000_000
	// cheapPerStep is how many fields, branches or items count as one step if they are only scanned
	// and not encoded.
	cheapPerStep = 16
	maxOutBytes  = 33 << 20
)

var (
	errTooCostly = limit.Error("its encoding takes too many steps, as when nested unions have many branches to try")
	errTooLarge  = limit.Error("its encoding is larger than 1 MiB plus eight times its JSON, or than 33 MiB")
)

// AppendJSON appends the encoding of a JSON text. If the schema is a union, a recordName selects
// its branch.
func (s *Schema) AppendJSON(dst, text []byte, recordName string) ([]byte, error) {
	document, err := jsondoc.Parse(text)
	if err != nil {
		return nil, err
	}
	e, _ := encoders.Get().(*encoder)
	defer e.release()
	steps := min(100_000+100*len(text), maxSteps)
	*e = encoder{
		Document:  document,
		out:       dst,
		members:   e.members[:0],
		stepsLeft: steps,
		maxOut:    len(dst) + min(1<<20+8*len(text), maxOutBytes),
	}
	root := s.root
	if root.kind == "union" && recordName != "" {
		at := root.branchNamed(recordName)
		if at < 0 {
			return nil, fmt.Errorf("the schema's union has no branch %.100q", recordName)
		}
		e.out, root = appendLong(e.out, int64(at)), root.branches[at]
	}
	failure := e.encode(root, 0)
	switch err := e.checkLimits(); {
	case err != nil:
		return nil, err
	case failure != nil:
		e.out, e.stepsLeft = e.out[:len(dst)], steps
		return nil, e.preferWrongValue(root, failure)
	default:
		return e.out, nil
	}
}

// preferWrongValue chooses the error to report. The first pass may have stopped at an unknown or
// missing field, so it encodes the document again and ignores such fields. It returns the error of
// an invalid value if it finds one, and otherwise the original error.
func (e *encoder) preferWrongValue(root *node, first *misfit) *misfit {
	e.ignoresMembers = true
	wrong := e.encode(root, 0)
	switch err := e.checkLimits(); {
	case err != nil:
	case wrong != nil:
		return wrong
	default:
		first.onlyMembersDiffer = true
	}
	return first
}

// OnlyMembersDiffer is true for an error of AppendJSON if the text has unknown or missing members,
// and no wrong value. A value that fits no branch of its union is wrong.
func OnlyMembersDiffer(err error) bool {
	m, is := errors.AsType[*misfit](err)
	return is && m.onlyMembersDiffer
}

func (e *encoder) release() {
	e.Release()
	e.Document, e.out = nil, nil
	encoders.Put(e)
}

func (e *encoder) checkLimits() error {
	switch {
	case len(e.out) > e.maxOut:
		e.exceeded = errTooLarge
	case e.stepsLeft < 0:
		e.exceeded = errTooCostly
	}
	return e.exceeded
}

// scalar returns the text of a scalar and charges the read to stepsLeft, because each branch of a
// union reads the value again.
func (e *encoder) scalar(at int) []byte {
	e.stepsLeft -= e.Steps(at)
	return e.Scalar(at)
}

// misfit is an error that says where and why a value does not fit the schema. It never contains the
// value.
type misfit struct {
	// path lists the fields and indexes that lead to the value, innermost first.
	path              []string
	problem           string
	onlyMembersDiffer bool
}

func refuse(problem string) *misfit { return &misfit{problem: problem} }

func (m *misfit) within(step string) *misfit {
	m.path = append(m.path, step)
	return m
}

func (m *misfit) Error() string {
	if len(m.path) == 0 {
		return "it " + m.problem
	}
	steps := slices.Clone(m.path)
	slices.Reverse(steps)
	return fmt.Sprintf("field %.200q %s", strings.TrimPrefix(strings.Join(steps, ""), "."), m.problem)
}

// encode appends the document's value at index at to the output, as Avro type n.
func (e *encoder) encode(n *node, at int) *misfit {
	e.stepsLeft--
	if e.checkLimits() != nil {
		return refuse("is too costly")
	}
	if n.kind == "union" {
		return e.encodeUnion(n, at)
	}
	if !n.takes(e.Kind(at)) {
		return n.wrongType(e.Kind(at))
	}
	switch n.kind {
	case "record":
		return e.encodeRecord(n, at)
	case "array", "map":
		return e.encodeCollection(n, at)
	default:
		return e.encodeScalar(n, at)
	}
}

func (e *encoder) encodeRecord(n *node, at int) *misfit {
	first := len(e.members)
	e.stepsLeft -= len(n.fields) / cheapPerStep
	e.members = append(e.members, make([]int, len(n.fields))...)
	defer func() { e.members = e.members[:first] }()
	for name := range e.Items(at) {
		if index, isKnown := n.indexes[string(e.scalar(name))]; isKnown {
			e.members[first+index] = name + 1
		} else if !e.ignoresMembers {
			return refuse("is not in the schema").within("." + string(e.scalar(name)))
		}
		e.stepsLeft--
	}
	for i := range n.fields {
		f, member := &n.fields[i], e.members[first+i]
		switch {
		case member != 0:
			if failure := e.encode(f.node, member); failure != nil {
				return failure.within("." + f.name)
			}
		case f.isOptional:
			e.out = append(e.out, f.whenAbsent...)
		case !e.ignoresMembers:
			return refuse("is missing, and has no default").within("." + f.name)
		}
	}
	return nil
}

// encodeCollection encodes an array or map as a single Avro block. Errors show * in place of a
// map's key, because keys are payload data.
func (e *encoder) encodeCollection(n *node, at int) *misfit {
	if count := e.Count(at); count > 0 {
		e.out = appendLong(e.out, int64(count))
		e.stepsLeft -= count / cheapPerStep
	}
	nth := 0
	for item := range e.Items(at) {
		if n.kind == "map" {
			e.out = appendBytes(e.out, e.scalar(item))
			item++
		}
		switch failure := e.encode(n.element, item); {
		case failure == nil:
			nth++
		case n.kind == "map":
			return failure.within(".*")
		default:
			return failure.within("[" + strconv.Itoa(nth) + "]")
		}
	}
	e.out = append(e.out, 0)
	return nil
}

func appendLong(b []byte, n int64) []byte { return binary.AppendVarint(b, n) }

func appendBytes(b, content []byte) []byte {
	return append(appendLong(b, int64(len(content))), content...)
}
