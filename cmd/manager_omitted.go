//go:build nomanager

package cmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
)

// managerProgram is the binary that includes the operator. The image has it next to this one.
const managerProgram = "relayfleet-manager"

// addManager adds a manager command that executes managerProgram. The operator is a separate binary
// because linking Kubernetes' libraries would cost every relay 20 MB (decision 0015).
func addManager(root *cobra.Command) {
	root.AddCommand(&cobra.Command{
		Use:                "manager",
		Short:              "Runs the Kubernetes operator",
		DisableFlagParsing: true,
		RunE: func(_ *cobra.Command, args []string) error {
			program, err := findManager()
			if err != nil {
				return err
			}
			err = syscall.Exec(program, append([]string{program, "manager"}, args...), os.Environ()) //nolint:gosec // The name is fixed.
			return fmt.Errorf("this build has no operator, and cannot run %s: %w", program, err)
		},
	})
}

// validateManifests validates the file with managerProgram. It starts a child process instead of
// calling exec, because the file may come from standard input, which is already consumed.
func validateManifests(ctx context.Context, out io.Writer, file []byte) error {
	program, err := findManager()
	if err != nil {
		return err
	}
	var problems strings.Builder
	child := exec.CommandContext(ctx, program, "validate", "-") //nolint:gosec // The name is fixed.
	child.Stdin, child.Stdout, child.Stderr = bytes.NewReader(file), out, &problems
	switch err := child.Run(); {
	case err == nil:
		return nil
	case problems.Len() > 0:
		return errors.New(strings.TrimSpace(strings.TrimPrefix(problems.String(), "relayfleet: ")))
	default:
		return fmt.Errorf("this build checks no manifests, and cannot run %s: %w", program, err)
	}
}

func findManager() (string, error) {
	self, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("find %s: %w", managerProgram, err)
	}
	if filepath.Base(self) == managerProgram { // It would run itself for ever.
		return "", fmt.Errorf("%s was built with the tag nomanager", managerProgram)
	}
	return filepath.Join(filepath.Dir(self), managerProgram), nil
}

func rootFor(string) *cobra.Command { return newRoot() }
