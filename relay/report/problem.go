package report

import "fmt"

// Problem is the error of a dependency, with the code that a report gives for it. Its text holds no secret.
type Problem struct {
	Code Code
	// Details name the affected credentials, if known.
	Details []string
	// Err is the cause.
	Err error
}

func (p *Problem) Error() string { return fmt.Sprintf("%s: %v", p.Code, p.Err) }

func (p *Problem) Unwrap() error { return p.Err }
