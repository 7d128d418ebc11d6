// Package docs reads the repository's Markdown pages, so that tests can run their examples.
// docs/contributing/testing.md describes the markers.
package docs

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
)

// Page is one Markdown file.
type Page struct {
	// Path is relative to the repository's root.
	Path string
	// Prose is the text outside code blocks.
	Prose  string
	Blocks []Block
}

var inlineCode = regexp.MustCompile("`([^`]+)`")

// InlineCode returns the code spans of the prose, each on one line.
func (p Page) InlineCode() (spans []string) {
	for _, match := range inlineCode.FindAllStringSubmatch(p.Prose, -1) {
		spans = append(spans, strings.Join(strings.Fields(match[1]), " "))
	}
	return spans
}

// Block is a fenced code block.
type Block struct {
	// Marker is the text of the HTML comment on the line above the block.
	Marker         string
	Language, Code string
}

// Name returns the name by which a test reads the block, if it has one.
func (b Block) Name() (string, bool) { return strings.CutPrefix(b.Marker, "test: ") }

// Read returns all pages of the repository at root.
func Read(root string) ([]Page, error) {
	texts, err := readFiles(root, ".md")
	var pages []Page
	for file, text := range texts {
		pages = append(pages, parse(file, text))
	}
	return pages, err
}

// NamedBlocks returns the blocks of all pages that tests read, by name.
func NamedBlocks(root string) (map[string]Block, error) {
	pages, err := Read(root)
	blocks := map[string]Block{}
	for _, page := range pages {
		for _, block := range page.Blocks {
			if name, ok := block.Name(); ok {
				blocks[name] = block
			}
		}
	}
	return blocks, err
}

var fencedBlock = regexp.MustCompile("(?m)(?:^ *<!-- (.*) -->\n)?^( *)```(.*)\n((?s:.*?))^ *```$")

func parse(file, text string) Page {
	page := Page{Path: file, Prose: fencedBlock.ReplaceAllString(text, "")}
	for _, match := range fencedBlock.FindAllStringSubmatch(text, -1) {
		unindented := strings.ReplaceAll("\n"+match[4], "\n"+match[2], "\n")[1:]
		page.Blocks = append(page.Blocks, Block{Marker: match[1], Language: match[3], Code: unindented})
	}
	return page
}

// readFiles returns the text of the source files with this suffix, by path.
func readFiles(root, suffix string) (map[string]string, error) {
	texts := map[string]string{}
	err := fs.WalkDir(os.DirFS(root), ".", func(file string, entry fs.DirEntry, err error) error {
		if err != nil || file == "." {
			return err
		}
		if entry.IsDir() && (file[0] == '.' || slices.Contains([]string{"bin", "dist", "vendor"}, file)) {
			return fs.SkipDir
		}
		if !strings.HasSuffix(file, suffix) {
			return nil
		}
		data, err := os.ReadFile(path.Join(root, file))
		texts[file] = string(data)
		return err
	})
	return texts, err
}
