//go:build nomanager

package cmd

import "github.com/spf13/cobra"

// The demo without a cluster leaves the operator out: Kubernetes' libraries are two thirds of the time to compile.
func addManager(*cobra.Command) {}
