package outbox

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"

	"github.com/jackc/pgx/v5/pgproto3"
)

// What a server may say. The driver believes every length up to a gigabyte, and
// keeps whatever comes without being asked for.
const (
	// maxText bounds an error or a notice, which a trigger of the user's may write.
	maxText = 1 << 20
	// maxOther bounds every other message that holds no row, as libpq does.
	maxOther = 30_000
	// maxParameters is how many parameters a server may report; PostgreSQL has 15.
	maxParameters = 200
)

// ErrTooMuch says that a server has said more than a relay can hold, so that the
// connection was ended. A single row may be the cause.
var ErrTooMuch = errors.New("the server's answer is larger than a relay can hold")

// answers reads what a server says, and ends with ErrTooMuch where it is too much.
type answers struct {
	from io.Reader
	// most is how many bytes the rows of one answer may have.
	most int

	// head is the part of a message's head that has arrived, kind its kind, and body how
	// much of its body has not.
	head []byte
	kind byte
	body int
	// rows is how many bytes the rows of this answer have so far.
	rows int
	// parameter is the part of a parameter's report that has arrived; parameters are
	// the names of those before.
	parameter  []byte
	parameters map[string]bool
	err        error
}

// frontend makes the driver's reader of messages; it has no bounds of its own.
func (c Config) frontend(r io.Reader, w io.Writer) *pgproto3.Frontend {
	return pgproto3.NewFrontend(newAnswers(r, c.MaxAnswerBytes), w)
}

func newAnswers(r io.Reader, most int) *answers {
	return &answers{from: r, most: most, parameters: map[string]bool{}}
}

func (a *answers) Read(p []byte) (int, error) {
	if a.err != nil {
		return 0, a.err
	}
	n, err := a.from.Read(p)
	if a.err = a.look(p[:n]); a.err != nil {
		return 0, a.err
	}
	return n, err
}

// The kinds of messages that are told apart here.
const (
	kindRow       = 'D'
	kindError     = 'E'
	kindNotice    = 'N'
	kindParameter = 'S'
	kindReady     = 'Z'
)

// look follows the messages in what has arrived.
func (a *answers) look(p []byte) error {
	const headBytes = 5
	for len(p) > 0 {
		if a.body > 0 {
			n := min(a.body, len(p))
			if a.kind == kindParameter {
				a.parameter = append(a.parameter, p[:n]...)
			}
			a.body, p = a.body-n, p[n:]
		} else {
			n := min(headBytes-len(a.head), len(p))
			a.head, p = append(a.head, p[:n]...), p[n:]
			if len(a.head) < headBytes {
				return nil
			}
			// The length counts itself. What is less than that the driver refuses.
			a.kind, a.body = a.head[0], max(0, int(binary.BigEndian.Uint32(a.head[1:]))-4)
			a.head = a.head[:0]
			if err := a.begin(); err != nil {
				return err
			}
		}
		if a.body == 0 && a.kind == kindParameter {
			if err := a.report(); err != nil {
				return err
			}
		}
	}
	return nil
}

// begin looks at a message of which the head has arrived.
func (a *answers) begin() error {
	most := maxOther
	switch a.kind {
	case kindRow:
		a.rows += a.body
		most = a.most - a.rows + a.body
	case kindError, kindNotice:
		most = maxText
	case kindReady:
		a.rows = 0
	}
	if a.body > most {
		return ErrTooMuch
	}
	return nil
}

// report notes a parameter: the driver keeps them as long as the connection lasts.
func (a *answers) report() error {
	name, _, _ := bytes.Cut(a.parameter, []byte{0})
	a.parameters[string(name)] = true
	a.parameter = a.parameter[:0]
	if len(a.parameters) > maxParameters {
		return ErrTooMuch
	}
	return nil
}
