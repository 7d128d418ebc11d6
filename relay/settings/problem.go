package settings

import "errors"

// Problem is one value that is not accepted. Path names its key, such as "kafka.compression".
type Problem struct{ Path, Text string }

func (p Problem) Error() string { return p.Path + ": " + p.Text }

// Problems returns the problems that an error of this package lists, in their order. It is empty
// for an error that concerns no key, such as invalid YAML.
func Problems(err error) (found []Problem) {
	switch err := err.(type) { //nolint:errorlint // errors.As would stop at the first problem.
	case nil:
		return nil
	case Problem:
		return []Problem{err}
	case interface{ Unwrap() []error }:
		for _, joined := range err.Unwrap() {
			found = append(found, Problems(joined)...)
		}
		return found
	}
	return Problems(errors.Unwrap(err))
}
