package settings

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"
)

// UnsupportedSettings tells the operator why Parse refuses a file. The operator has validated the
// file, so the cause is a version mismatch.
type UnsupportedSettings struct {
	// Fleet is empty if it cannot be read.
	Fleet Fleet
	Hash  string
	// Keys are the paths of unknown keys or invalid values.
	Keys []string
}

// Refused explains why Parse refuses the file.
func Refused(data []byte) UnsupportedSettings {
	var known Settings
	_ = yaml.Unmarshal(data, &known) // A partial result is enough.
	r := UnsupportedSettings{Fleet: known.Fleet, Hash: Hash(data)}
	var tree map[string]any
	if yaml.Unmarshal(data, &tree) != nil {
		return r
	}
	r.Keys = unknownKeys(tree, func(below map[string]any) map[string]any { return below })
	if len(r.Keys) == 0 {
		// Report only keys that the file sets. The others are invalid only as a consequence.
		r.Keys = slices.DeleteFunc(known.withDefaults().invalidKeys(), func(path string) bool { return !isSet(tree, path) })
	}
	return r
}

// unknownKeys returns the paths of the deepest keys in tree that do not decode, by trying each key
// alone. place nests a subtree under its parent keys, so that it forms a whole settings file.
func unknownKeys(tree map[string]any, place func(map[string]any) map[string]any) (keys []string) {
	for _, key := range slices.Sorted(maps.Keys(tree)) {
		here := func(value any) map[string]any { return place(map[string]any{key: value}) }
		if isKnown(here(tree[key])) {
			continue
		}
		var deeper []string
		if below, isMap := tree[key].(map[string]any); isMap && isKnown(here(map[string]any{})) {
			deeper = unknownKeys(below, func(part map[string]any) map[string]any { return here(part) })
		}
		if len(deeper) == 0 {
			keys = append(keys, key)
		}
		for _, path := range deeper {
			keys = append(keys, key+"."+path)
		}
	}
	return keys
}

func isKnown(file map[string]any) bool {
	data, err := yaml.Marshal(file)
	return err == nil && yaml.UnmarshalStrict(data, new(Settings)) == nil
}

// Sets says whether the file has the key with that path.
func Sets(data []byte, path string) bool {
	var tree map[string]any
	return yaml.Unmarshal(data, &tree) == nil && isSet(tree, path)
}

func isSet(tree map[string]any, path string) bool {
	key, rest, isDeeper := strings.Cut(path, ".")
	value, set := tree[key]
	if below, isMap := value.(map[string]any); isDeeper && isMap {
		return isSet(below, rest)
	}
	return set && !isDeeper
}

func (s Settings) invalidKeys() (paths []string) {
	joined, isJoined := s.validate().(interface{ Unwrap() []error })
	if !isJoined {
		return nil
	}
	for _, err := range joined.Unwrap() {
		if p, ok := errors.AsType[*problem](err); ok && !slices.Contains(paths, p.path) {
			paths = append(paths, p.path)
		}
	}
	return paths
}
