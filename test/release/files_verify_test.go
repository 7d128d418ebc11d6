//go:build verify

package release

import (
	"archive/zip"
	"debug/buildinfo"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"
)

var architectures = []string{"amd64", "arm64"}

type platform struct{ OS, Arch string }

func platforms() (all []platform) {
	for _, system := range []string{"linux", "darwin", "windows"} {
		for _, arch := range architectures {
			all = append(all, platform{system, arch})
		}
	}
	return all
}

func (p platform) archive() string {
	if p.OS == "windows" {
		return "relayfleet_windows_" + p.Arch + ".zip"
	}
	return "relayfleet_" + p.OS + "_" + p.Arch + ".tar.gz"
}

func (p platform) program() string {
	if p.OS == "windows" {
		return "relayfleet.exe"
	}
	return "relayfleet"
}

func sboms() (names []string) {
	for _, p := range platforms() {
		names = append(names, p.archive()+".spdx.json")
	}
	return append(names, "image_linux_amd64.spdx.json", "image_linux_arm64.spdx.json")
}

// decode reads the YAML or JSON that a script prints.
func (r release) decode(t *testing.T, script string, into any) {
	t.Helper()
	require.NoError(t, yaml.Unmarshal([]byte(r.run(t, script)), into))
}

func (r release) testFiles(t *testing.T) {
	want := append(sboms(), "install.yaml", "crds.yaml", "relayfleet-chart.tgz", "image.txt", "krew.yaml", "notes.md")
	want = append(want, schemaFiles...)
	for _, p := range platforms() {
		want = append(want, p.archive())
	}
	require.ElementsMatch(t, want, strings.Fields(r.run(t, "sha256sum --check --strict checksums.txt | cut -d : -f 1")))
	require.ElementsMatch(t, append(want, "checksums.txt", "checksums.txt.sigstore.json"), strings.Fields(r.run(t, "ls")))
	require.Empty(t, r.source.run(t, "git status --porcelain"))
}

func (r release) testArchives(t *testing.T) {
	for _, p := range platforms() {
		var dir string
		if p.OS == "windows" {
			dir = t.TempDir()
			archive, err := zip.OpenReader(filepath.Join(r.dir, p.archive()))
			require.NoError(t, err)
			require.NoError(t, os.CopyFS(dir, archive))
			require.NoError(t, archive.Close())
		} else {
			dir = r.unpack(t, p.archive())
		}
		require.FileExists(t, filepath.Join(dir, "LICENSE"))
		require.True(t, r.checkProgram(t, dir, p.program(), p), "%s has the operator", p.archive())
	}
}

// checkProgram checks platform, version and licence texts, and reports whether the operator is
// linked in.
func (r release) checkProgram(t *testing.T, dir, name string, p platform) bool {
	t.Helper()
	info, err := buildinfo.ReadFile(filepath.Join(dir, name))
	require.NoError(t, err)
	require.Equal(t, r.source.version, info.Main.Version)
	require.Subset(t, info.Settings, []debug.BuildSetting{{Key: "GOOS", Value: p.OS}, {Key: "GOARCH", Value: p.Arch}, {Key: "CGO_ENABLED", Value: "0"}})
	for _, linked := range info.Deps {
		texts, err := fs.Glob(os.DirFS(dir), "licences/"+linked.Path+"@"+linked.Version+"/*")
		require.NoError(t, err)
		require.NotEmpty(t, texts, "licence of %s on %v", linked.Path, p)
	}
	return slices.ContainsFunc(info.Deps, func(m *debug.Module) bool { return m.Path == "sigs.k8s.io/controller-runtime" })
}

func (r release) testImage(t *testing.T) {
	tagged := r.image + ":" + r.source.version
	require.Equal(t, r.image+"@"+r.run(t, "crane digest "+tagged), r.run(t, "cat image.txt"))
	var index struct {
		Manifests []struct {
			Digest   string
			Platform struct{ OS, Architecture string }
		}
	}
	r.decode(t, "crane manifest "+tagged, &index)
	require.Len(t, index.Manifests, len(architectures))
	for i, manifest := range index.Manifests {
		p, image := platform{"linux", architectures[i]}, r.image+"@"+manifest.Digest
		require.Equal(t, p.OS, manifest.Platform.OS)
		require.Equal(t, p.Arch, manifest.Platform.Architecture)
		r.checkImageConfig(t, image)
		files := r.in(t.TempDir())
		require.Equal(t, "licences\nrelayfleet\nrelayfleet-manager", files.run(t, "crane export "+image+" - | tar -x; LC_ALL=C ls"))
		require.False(t, r.checkProgram(t, files.dir, "relayfleet", p), "the entry point has the operator")
		require.True(t, r.checkProgram(t, files.dir, "relayfleet-manager", p))
	}
}

func (r release) checkImageConfig(t *testing.T, image string) {
	t.Helper()
	var file struct {
		Config struct {
			User       string
			Entrypoint []string
			Labels     map[string]string
		}
	}
	r.decode(t, "crane config "+image, &file)
	require.Equal(t, "65532:65532", file.Config.User)
	require.Equal(t, []string{"/relayfleet"}, file.Config.Entrypoint)
	for label, want := range map[string]string{
		"title": "relayfleet", "licenses": "Apache-2.0", "version": r.source.version,
		"source": r.source.repository, "revision": r.source.run(t, "git rev-parse HEAD"),
	} {
		require.Equal(t, want, file.Config.Labels["org.opencontainers.image."+label])
	}
}

func (r release) testSBOMs(t *testing.T) {
	type component struct{ Name, VersionInfo string }
	const driver = "github.com/jackc/pgx/v5"
	want := []component{{module, r.source.version}, {driver, r.source.run(t, "go list -m -f '{{.Version}}' "+driver)}}
	for _, name := range sboms() {
		var sbom struct {
			SPDXVersion string
			Packages    []component
		}
		r.decode(t, "cat "+name, &sbom)
		require.Equal(t, "SPDX-2.3", sbom.SPDXVersion, name)
		require.Subset(t, sbom.Packages, want, name)
	}
}

func (r release) testKrew(t *testing.T) {
	var plugin struct {
		Metadata struct{ Name string }
		Spec     struct {
			Version   string
			Platforms []struct {
				Bin, URI, SHA256 string
				Selector         struct{ MatchLabels platform }
			}
		}
	}
	r.decode(t, "cat krew.yaml", &plugin)
	require.Equal(t, "relayfleet", plugin.Metadata.Name)
	require.Equal(t, r.source.version, plugin.Spec.Version)
	var found []platform
	for _, entry := range plugin.Spec.Platforms {
		p := entry.Selector.MatchLabels
		found = append(found, p)
		require.Equal(t, p.program(), entry.Bin)
		require.Equal(t, r.source.repository+"/releases/download/"+r.source.version+"/"+p.archive(), entry.URI)
		require.Equal(t, entry.SHA256+"  "+p.archive(), r.run(t, "sha256sum "+p.archive()))
	}
	require.ElementsMatch(t, platforms(), found)
}

func (r release) testNotes(t *testing.T) {
	notes := r.run(t, "cat notes.md")
	require.NotEmpty(t, notes)
	require.NotContains(t, notes, "earlier build", "the steps for builds from before the first release")
	require.NotRegexp(t, `(?m)^##? |\]\([^):]+\)`, notes, "another section, or a relative link")
	require.Contains(t, r.source.run(t, "cat CHANGELOG.md"), strings.ReplaceAll(notes, r.source.repository+"/blob/"+r.source.version+"/", ""))
}

func images(manifests string) (found []string) {
	for _, match := range regexp.MustCompile(`(?m)^ +image: "?([^"\s]+)`).FindAllStringSubmatch(manifests, -1) {
		found = append(found, match[1])
	}
	return found
}

func (r release) testManifests(t *testing.T) {
	install, crds := r.run(t, "cat install.yaml"), r.run(t, "cat crds.yaml")
	require.Equal(t, []string{r.image + ":" + r.source.version}, images(install))
	require.Equal(t, "kind: CustomResourceDefinition\nkind: CustomResourceDefinition", r.run(t, "grep ^kind: crds.yaml"))
	require.Contains(t, install, crds)
	fromTag := r.run(t, `kubectl kustomize "file://$CLONE//config/install?ref=$VERSION"`)
	require.Equal(t, strings.ReplaceAll(install, r.image, r.source.registry+"/relayfleet"), fromTag)
}

func (r release) testChart(t *testing.T) {
	require.Equal(t, []string{r.image + ":" + r.source.version}, images(r.run(t, "helm template relayfleet relayfleet-chart.tgz")))
	r.in(t.TempDir()).run(t, `helm pull --plain-http "oci://$REGISTRY/charts/relayfleet" --version "${VERSION#v}"
		cmp relayfleet-*.tgz "$CLONE/dist/release/relayfleet-chart.tgz"`)
}
