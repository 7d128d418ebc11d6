package registry

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// ErrRules is the cause of a schema that is unusable because of its rules. A rule may encrypt a
// field or the whole payload, which a relay would send in cleartext.
var ErrRules = errors.New("it has rules for serializers, such as encryption, which relays cannot apply")

// ruleSet holds a schema's Confluent data contract rules by kind, such as "encodingRules". The
// client library's type is not used, because it knows only two kinds and drops the others.
type ruleSet map[string]json.RawMessage

// migrationRules run only in consumers. encodingRules work on the encoded payload.
const migrationRules, encodingRules = "migrationRules", "encodingRules"

// has says whether the list contains a rule that is not disabled.
func (s ruleSet) has(list string) bool {
	type rule struct {
		Disabled bool `json:"disabled"`
	}
	var rules []rule
	_ = json.Unmarshal(s[list], &rules) // A value that is not an array has no rules. A malformed rule counts as enabled.
	return slices.ContainsFunc(rules, func(r rule) bool { return !r.Disabled })
}

// bindsWriters reports whether the schema has rules that a serializer must apply. Every list except
// the migration rules counts, so that an unknown kind of rule is never ignored.
func (s ruleSet) bindsWriters() bool {
	for list := range s {
		if list != migrationRules && s.has(list) {
			return true
		}
	}
	return false
}

// checkLaterRules fails if the latest version of a key's subject has rules for serializers. Unless
// the user pins a version, keys use the first one, and would miss a rule that was added later.
func (r *Registry) checkLaterRules(ctx context.Context, key Key) error {
	if key.Version == 0 || r.config.Versions[key.Subject] != 0 {
		return nil
	}
	found, err := r.fetchVersion(ctx, key.Subject, latest)
	if err == nil && found.Rules.bindsWriters() {
		return unusableError{fmt.Errorf("version %d follows it, and %w", found.Version, ErrRules)}
	}
	return err
}
