// Command licences lists the modules that are linked into the binary with their licences, in
// docs/licences.md. An unknown licence, or one that would bind the binary as a whole, is an error.
//
//	go -C hack/licences run .                 writes the list
//	go -C hack/licences run . --texts FOLDER  writes the licences themselves, which have to come
//	                                          with the binary
package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

const (
	root = "../.."
	list = root + "/docs/licences.md"
)

func main() {
	texts := flag.String("texts", "", "`folder` that the texts are written to, instead of the list")
	flag.Parse()
	if err := run(*texts); err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}

func run(texts string) error {
	modules, err := linkedModules(root)
	if err != nil {
		return err
	}
	bundled, err := bundledPackages()
	if err != nil {
		return err
	}
	modules = append(modules, bundled...)
	if texts != "" {
		return save(modules, texts)
	}
	page, err := describe(modules)
	if err != nil {
		return err
	}
	return os.WriteFile(list, []byte(page), 0o644)
}

// save writes the texts of each module into a folder of its own.
func save(modules []module, folder string) error {
	for _, m := range modules {
		for _, file := range m.files {
			text, err := os.ReadFile(filepath.Join(m.folder, file))
			if err != nil {
				return err
			}
			target := filepath.Join(folder, m.name(), file)
			if err := os.MkdirAll(filepath.Dir(target), 0o755); err != nil {
				return err
			}
			if err := os.WriteFile(target, text, 0o644); err != nil {
				return err
			}
		}
	}
	return nil
}

const introduction = `# Licences

Relayfleet is under the Apache License 2.0. These modules are linked into its binary on at least one platform. Their licences lie in the
folder ` + "`licences`" + ` of the image and of every archive, under the module's name and version, by which ` + "`go mod download`" + ` gets its source.
Those under ` + "`npm/`" + ` are npm packages, which are part of the embedded [page](operations/kubectl-plugin.md#in-the-browser).
None of them binds more than its own files. ` + "`make generated`" + ` writes this page, and refuses any other licence.

| module | version | licence |
| --- | --- | --- |
`

func describe(modules []module) (string, error) {
	var page strings.Builder
	page.WriteString(introduction)
	for _, m := range modules {
		licences, err := m.licences()
		if err != nil {
			return "", err
		}
		fmt.Fprintf(&page, "| %s | %s | %s |\n", m.path, m.version, strings.Join(licences, ", "))
	}
	return page.String(), nil
}
