package secret

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/relayfleet/relayfleet/relay/problem"
)

// Reader reads the credential files of one login, so that one error names all that are missing. Its
// zero value is ready.
type Reader struct {
	details []string
	errs    []error
}

// Read returns the content of a file, or "" if the path is empty or the file is missing. detail
// labels the file in reports, and setting in errors. Read drops the final line break that editors
// and kubectl add. It keeps spaces, because a password may begin or end with one.
func (r *Reader) Read(detail, setting, path string) string {
	return r.read(detail, setting, path, TrimLineBreak)
}

func (r *Reader) read(detail, setting, path string, trim func(string) string) string {
	if path == "" {
		return ""
	}
	content, err := ReadFile(setting, path, trim)
	if err != nil {
		r.details, r.errs = append(r.details, detail), append(r.errs, err)
	}
	return content
}

// Err returns a problem that names each file that was missing or empty, or nil.
func (r *Reader) Err() error {
	if len(r.errs) == 0 {
		return nil
	}
	return problem.WithCode(problem.CredentialsMissing, errors.Join(r.errs...), r.details...)
}

// ReadFile reads one credential file, and passes its text to trim. It is an error if nothing is
// left.
func ReadFile(setting, path string, trim func(string) string) (string, error) {
	text, err := readText(setting, path)
	text = trim(text)
	if err == nil && text == "" {
		err = fmt.Errorf("read %s: %s is empty", setting, path)
	}
	return text, err
}

// TrimLineBreak removes the line breaks at the end of a text.
func TrimLineBreak(text string) string { return strings.TrimRight(text, "\r\n") }

// readText names the setting in its error, and never the path: a user may have typed the secret
// itself there, and no rule can tell a password from a path.
func readText(setting, path string) (string, error) {
	data, err := os.ReadFile(path) //nolint:gosec // The operator, the platform or the user chooses the path.
	if err != nil {
		return "", fmt.Errorf("read %s: %w (it takes the path of a file; its value is not shown, in case that is the secret itself)",
			setting, errors.Unwrap(err))
	}
	return WithoutByteOrderMark(string(data)), nil
}

// WithoutByteOrderMark removes the mark that editors on Windows put in front of a text. It also
// decodes the UTF-16 that a redirection in Windows PowerShell writes.
func WithoutByteOrderMark(text string) string {
	text, _, _ = transform.String(unicode.BOMOverride(transform.Nop), text) // Its decoders replace what they cannot read.
	return text
}
