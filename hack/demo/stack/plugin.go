package stack

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
)

// Plugin is the kubectl plugin: a link to ManagerBinary in Dir.
func (s *Stack) Plugin() string { return s.files.Path("kubectl-relayfleet") }

// RunPlugin runs the plugin against this cluster, and returns its standard output.
func (s *Stack) RunPlugin(ctx context.Context, args ...string) (string, error) {
	plugin := s.Kubectl
	plugin.Program = s.Plugin()
	return plugin.Run(ctx, args...)
}

// PageCommand is the line for a shell that opens the plugin's page for this cluster.
func (s *Stack) PageCommand() string {
	return fmt.Sprintf("KUBECONFIG=%s %s ui", shellWord(s.Kubectl.Kubeconfig), shellWord(s.Plugin()))
}

func (s *Stack) linkPlugin() error {
	if err := os.Symlink(s.ManagerBinary(), s.Plugin()); !errors.Is(err, fs.ErrExist) { // An earlier run has made the same link.
		return err
	}
	return nil
}

func shellWord(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }
