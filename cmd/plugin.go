//go:build !nomanager

package cmd

import (
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/relayfleet/relayfleet/cmd/plugin"
)

// rootFor returns the root command: the plugin's if the program is called kubectl-relayfleet, and
// otherwise relayfleet's. On Windows, krew adds .exe to that name.
func rootFor(program string) *cobra.Command {
	if strings.TrimSuffix(strings.ToLower(filepath.Base(program)), ".exe") == "kubectl-relayfleet" {
		return plugin.New(version)
	}
	return newRoot()
}
