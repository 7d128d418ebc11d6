package settings

import (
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
	err := decode(data, new(Settings))
	if err == nil {
		err = known.withDefaults().validate()
	}
	// Report only keys that the file sets. The others are invalid only as a consequence.
	r.Keys = slices.DeleteFunc(keysOf(err), func(path string) bool { return !isSet(tree, path) })
	return r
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

// keysOf returns the paths of the problems. A problem within a list counts for the whole list.
func keysOf(err error) (paths []string) {
	for _, p := range Problems(err) {
		path, _, _ := strings.Cut(p.Path, "[")
		paths = append(paths, path)
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}
