package secret

import (
	"sync"
	"time"
)

// Rotation keeps the login that works while credential files change. Changed files replace that
// login only after they have passed a test, so a missing, wrong or half-written file causes no
// outage.
//
// Files is the content of the files at one moment, and Login is what a client makes of it. The zero
// value is ready, and safe for concurrent use.
type Rotation[Files comparable, Login any] struct {
	mu sync.Mutex
	// current is the version in use. It is empty until a test has passed.
	current version[Files, Login]
	// failed is the version whose test has failed most recently, if failedAt is set.
	failed   version[Files, Login]
	failedAt time.Time
	failure  error
}

type version[Files comparable, Login any] struct {
	files Files
	login *Login
}

// InUse returns the current login, or nil until one has passed a test.
func (r *Rotation[Files, Login]) InUse() *Login {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.current.login
}

// Reload switches to changed credential files if they work. It calls test if found differs from the
// files in use, and reports whether the new login has replaced an earlier one. While the current
// login works, rejected files are not tested again within retestAfter.
//
// test builds a login from the files and tries it. It returns that login even if the try fails, or
// nil if it could not build one. The next test of the same files receives the failed login, so that
// it can reuse its token and backoff.
func (r *Rotation[Files, Login]) Reload(
	found Files, retestAfter time.Duration, test func(failed *Login) (*Login, error),
) (isReplaced bool, err error) {
	_, next, needsTest := r.compare(found, retestAfter)
	if !needsTest {
		return false, nil
	}
	next.login, err = test(next.login)
	if err == nil {
		return r.adopt(next) != nil, nil
	}
	if next.login != nil {
		r.reject(next, err)
	}
	return false, err
}

// compare reports whether the files in found need a test. It returns the version in use and the
// version for found. If those files have failed before, next carries the login that was tried then.
func (r *Rotation[Files, Login]) compare(found Files, retestAfter time.Duration) (current, next version[Files, Login], needsTest bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	works := r.current.login != nil
	switch {
	case works && found == r.current.files:
		r.forgetFailure()
		return r.current, r.current, false
	case !r.failedAt.IsZero() && found == r.failed.files:
		return r.current, r.failed, !works || time.Since(r.failedAt) >= retestAfter
	default:
		return r.current, version[Files, Login]{files: found}, true
	}
}

func (r *Rotation[Files, Login]) adopt(next version[Files, Login]) (previous *Login) {
	r.mu.Lock()
	defer r.mu.Unlock()
	previous = r.current.login
	r.current = next
	r.forgetFailure()
	return previous
}

func (r *Rotation[Files, Login]) reject(failed version[Files, Login], err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failed, r.failedAt, r.failure = failed, time.Now(), err
}

// lastFailure returns the error of the most recently rejected files. It is nil once the files on
// disk are the ones in use again.
func (r *Rotation[Files, Login]) lastFailure() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.failure
}

// forgetFailure clears the record of rejected files. The caller must hold mu.
func (r *Rotation[Files, Login]) forgetFailure() {
	r.failed, r.failedAt, r.failure = version[Files, Login]{}, time.Time{}, nil
}
