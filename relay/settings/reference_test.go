package settings

import (
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"
)

// referenceRows returns the cells key, default and description of the generated page.
func referenceRows(t *testing.T) [][]string {
	t.Helper()
	page, err := os.ReadFile("../../docs/reference/settings.md")
	require.NoError(t, err)
	return regexp.MustCompile("(?m)^\\| `(.*?)` \\|.*?\\| (.*?) \\| (.*) \\|$").FindAllStringSubmatch(string(page), -1)
}

const (
	requiredKeys = `version: 2, table: {schema: s, name: t}, topic: t, kafka: {bootstrapServers: ["k:1"], tls: {}},
  database: {host: h, name: d, usernameFile: u, passwordFile: p}`
	// withEveryNumber is a file in which every numeric key has an effect.
	withEveryNumber = "{" + requiredKeys + ", mapping: {preset: Relayfleet}, priority: {enabled: true}, retention: {policy: Delete}}"
)

func TestReferenceGivesTheLimitsThatParseEnforces(t *testing.T) {
	checked := 0
	for _, row := range referenceRows(t) {
		limits := regexp.MustCompile(`(\d+) to (\d+)\.`).FindStringSubmatch(row[3])
		if limits == nil {
			continue
		}
		high, err := strconv.Atoi(limits[2])
		require.NoError(t, err)
		var file map[string]any
		require.NoError(t, yaml.Unmarshal([]byte(withEveryNumber), &file))
		parent, key := parentOf(file, row[1])
		parent[key] = high + 1
		data, err := json.Marshal(file)
		require.NoError(t, err)
		_, err = Parse(data)
		require.ErrorContains(t, err, fmt.Sprintf("%s: must be %s to %s,", row[1], limits[1], limits[2]))
		checked++
	}
	require.GreaterOrEqual(t, checked, 10)
}

// A cell begins with the default for the default table. That for claims in rows may follow.
func TestReferenceGivesTheDefaultsThatParseSets(t *testing.T) {
	requireDocumentedDefaults(t, "{"+requiredKeys+"}", `^`)
	requireDocumentedDefaults(t, withEveryNumber, `\b`)
}

func requireDocumentedDefaults(t *testing.T, file, anchor string) {
	t.Helper()
	s, err := Parse([]byte(file))
	require.NoError(t, err)
	data, err := json.Marshal(s)
	require.NoError(t, err)
	var written, parsed map[string]any
	require.NoError(t, yaml.Unmarshal([]byte(file), &written))
	require.NoError(t, json.Unmarshal(data, &parsed))
	checked := 0
	for _, row := range referenceRows(t) {
		parent, key := parentOf(parsed, row[1])
		before, _ := parentOf(written, row[1])
		if value := parent[key]; value != nil && before[key] == nil && reflect.TypeOf(value).Kind() != reflect.Map {
			text, err := json.Marshal(value)
			require.NoError(t, err)
			require.Regexp(t, anchor+strings.Trim(string(text), `"`)+`\b`, row[2], row[1])
			checked++
		}
	}
	require.GreaterOrEqual(t, checked, 15)
}

// parentOf returns the mapping that has the last key of a path, and makes it if it is missing.
func parentOf(tree map[string]any, path string) (map[string]any, string) {
	key, rest, isNested := strings.Cut(path, ".")
	if !isNested {
		return tree, key
	}
	if tree[key] == nil {
		tree[key] = map[string]any{}
	}
	return parentOf(tree[key].(map[string]any), rest)
}
