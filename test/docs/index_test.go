package docs

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestIndexGroupsPagesAsTheSiteDoes(t *testing.T) {
	_, navigation, _ := strings.Cut(text(t, "hack/docs/site.yaml"), "\nnav:\n")
	groups := regexp.MustCompile(`(?m)^- (.*):\n((?:  .*\n)+)`).FindAllStringSubmatch(navigation, -1)
	sections := strings.Split(text(t, "docs/README.md"), "\n## ")[2:] // The introduction and the common questions come first.
	require.Len(t, sections, len(groups))
	for i, group := range groups {
		title, links, _ := strings.Cut(sections[i], "\n")
		assert.Equal(t, group[1], title)
		for _, page := range regexp.MustCompile(`(?m)^  - .*?(\S+\.md)$`).FindAllStringSubmatch(group[2], -1) {
			assert.Contains(t, links, "]("+page[1]+")", title)
		}
	}
}
