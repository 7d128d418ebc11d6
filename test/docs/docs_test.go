package docs

import (
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const root = "../.."

func TestEveryCodeBlockHasAMarker(t *testing.T) {
	var names []string
	for _, page := range pages(t) {
		assert.Empty(t, unfencedCode(page.Prose), "%s: fence code with backticks", page.Path)
		for _, block := range page.Blocks {
			if name, ok := block.Name(); ok {
				assert.NotContains(t, names, name, "%s: duplicate name", page.Path)
				names = append(names, name)
			} else if list, ok := strings.CutPrefix(block.Marker, "run by: "); ok {
				var scripts []string
				for script := range strings.SplitSeq(list, ", ") {
					scripts = append(scripts, text(t, script))
				}
				for command := range strings.Lines(block.Code) {
					assert.Regexp(t, `(?m)^\s*(\w+=\S+ )*`+regexp.QuoteMeta(strings.TrimSpace(command))+`\s`, strings.Join(scripts, "\n"), page.Path)
				}
			} else if block.Language != "text" {
				t.Errorf("%s: this block has no marker:\n%s", page.Path, block.Code)
			}
		}
	}
	require.NotEmpty(t, names)
}

// unfencedCode returns the first line of each code block that is indented, or fenced with tildes.
// Inside a list item, four spaces continue the item, and code begins at eight.
func unfencedCode(prose string) (found []string) {
	listItem := regexp.MustCompile(`^(-|\d+\.) `)
	inList, afterBlank := false, false
	for line := range strings.SplitSeq(prose, "\n") {
		content := strings.TrimLeft(line, " ")
		indent := len(line) - len(content)
		switch {
		case content == "":
		case strings.HasPrefix(content, "~~~"), afterBlank && (indent >= 8 || indent >= 4 && !inList):
			found = append(found, line)
		case indent == 0:
			inList = listItem.MatchString(line) || inList && !afterBlank
		}
		afterBlank = content == ""
	}
	return found
}

func TestUnfencedCodeIsToldFromNestedLists(t *testing.T) {
	assert.Empty(t, unfencedCode("1. step\n\n    - part\n\n    more\n"))
	assert.Len(t, unfencedCode("- item\n\n        code\n\ntext\n\n    code\n\n~~~\n"), 3)
}

func TestLinksResolve(t *testing.T) {
	for _, page := range pages(t) {
		withoutCode := regexp.MustCompile("`[^`]*`").ReplaceAllString(page.Prose, "")
		for _, link := range captures(`\]\(([^):]+)\)`, withoutCode) {
			if link[0] == '#' {
				link = path.Base(page.Path) + link
			}
			checkLink(t, page.Path, path.Join(path.Dir(page.Path), link))
		}
	}
}

func TestPagesCitedInCodeExist(t *testing.T) {
	for _, suffix := range []string{".go", ".sql", ".yaml", ".json"} {
		for file, code := range files(t, suffix) {
			for _, link := range captures(`(docs/[\w/-]+\.md(?:#[\w-]+)?)`, code) {
				checkLink(t, file, link)
			}
		}
	}
}

func TestCitedNamesExist(t *testing.T) {
	tests := testFiles(t)
	for _, page := range pages(t) {
		for _, name := range captures(`\b((?:Test|Fuzz|Benchmark)[A-Z]\w+)`, page.Prose) {
			if tests[name] == nil {
				t.Errorf("%s: %s does not exist", page.Path, name)
			}
		}
		for _, file := range captures("`((?:api|cmd|config|controllers|docs|hack|relay|test)/[\\w./-]+)[` ]", page.Prose) {
			checkLink(t, page.Path, file)
		}
	}
}

func checkLink(t *testing.T, source, link string) {
	t.Helper()
	file, anchor, _ := strings.Cut(link, "#")
	if _, err := os.Stat(path.Join(root, file)); err != nil {
		t.Errorf("%s: %s does not exist", source, file)
	} else if anchor != "" && !slices.Contains(anchors(text(t, file)), anchor) {
		t.Errorf("%s: %s has no heading #%s", source, file, anchor)
	}
}

// anchors follows GitHub's rule for headings.
func anchors(markdown string) []string {
	punctuation := regexp.MustCompile(`[^\w -]`)
	headings := captures(`(?m)^#+ (.*)$`, markdown)
	for i, heading := range headings {
		headings[i] = strings.ReplaceAll(strings.ToLower(punctuation.ReplaceAllString(heading, "")), " ", "-")
	}
	return headings
}

// testFiles maps each test's name to the files that declare it.
func testFiles(t *testing.T) map[string][]string {
	t.Helper()
	declared := map[string][]string{}
	for file, code := range files(t, "_test.go") {
		for _, name := range captures(`\nfunc ([A-Z]\w+)\(`, code) {
			declared[name] = append(declared[name], file)
		}
	}
	return declared
}

// captures returns the first group of every match.
func captures(pattern, text string) (found []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		found = append(found, match[1])
	}
	return found
}

func pages(t *testing.T) []Page {
	t.Helper()
	all, err := Read(root)
	require.NoError(t, err)
	return all
}

func files(t *testing.T, suffix string) map[string]string {
	t.Helper()
	texts, err := readFiles(root, suffix)
	require.NoError(t, err)
	return texts
}

func text(t *testing.T, file string) string {
	t.Helper()
	data, err := os.ReadFile(path.Join(root, file))
	require.NoError(t, err)
	return string(data)
}
