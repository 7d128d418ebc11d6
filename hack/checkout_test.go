package hack

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/service"
)

// checkout is a copy of the scripts with an empty cache, on a PATH without micromamba, apt-get and
// Docker.
type checkout struct {
	t    *testing.T
	root string
}

func newCheckout(t *testing.T) checkout {
	t.Helper()
	service.Need(t)
	c := checkout{t, filepath.Join(t.TempDir(), "a checkout")}
	require.NoError(t, os.CopyFS(c.path("hack"), os.DirFS(".")))
	makefile, err := os.ReadFile("../Makefile")
	require.NoError(t, err)
	c.write("Makefile", string(makefile))
	require.NoError(t, os.Mkdir(c.path("bin"), 0o755))
	const tools = "bash make env uname id dirname realpath sha256sum cut sed mkdir cat flock timeout rm mv find grep tail tr " +
		"install curl tar gzip pgrep chmod touch sort paste mktemp cp"
	for tool := range strings.FieldsSeq(tools) {
		path, err := exec.LookPath(tool)
		require.NoError(t, err)
		require.NoError(t, os.Symlink(path, c.path("bin/"+tool)))
	}
	return c
}

func (c checkout) path(name string) string { return filepath.Join(c.root, name) }

func (c checkout) write(name, content string) {
	c.t.Helper()
	require.NoError(c.t, os.MkdirAll(filepath.Dir(c.path(name)), 0o755))
	require.NoError(c.t, os.WriteFile(c.path(name), []byte(content), 0o755))
}

func (c checkout) fake(name, script string) {
	c.t.Helper()
	c.write(name, "#!/bin/bash\n"+script+"\n")
}

func (c checkout) run(line string) (string, error) {
	cmd := exec.CommandContext(c.t.Context(), "bash", "-c", line)
	cmd.Dir, cmd.Env = c.root, []string{"PATH=" + c.path("bin"), "HOME=" + c.root, "RELAYFLEET_CACHE=" + c.path("cache")}
	output, err := cmd.CombinedOutput()
	return string(output), err
}

func (c checkout) succeeds(line, want string) {
	c.t.Helper()
	output, err := c.run(line)
	require.NoError(c.t, err, output)
	require.Contains(c.t, output, want)
}

func (c checkout) fails(line, want string) {
	c.t.Helper()
	output, err := c.run(line)
	require.Error(c.t, err, output)
	require.Contains(c.t, output, want)
}
