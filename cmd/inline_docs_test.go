package cmd

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/docs"
)

func TestInlineCommandsAndFlagsExist(t *testing.T) {
	pages, err := docs.Read("..")
	require.NoError(t, err)
	isCommand := regexp.MustCompile(`^(relayfleet |schema |failed |--[a-z])`).MatchString
	checked := 0
	for _, page := range pages {
		for _, code := range page.InlineCode() {
			if isCommand(code) {
				checked++
				assert.NoError(t, checkCommand(code), "%s: `%s`", page.Path, code)
			}
		}
	}
	require.NotZero(t, checked)
}

func TestInlineCommandWithMistakeIsDetected(t *testing.T) {
	for _, code := range []string{"relayfleet run", "schema show", "relayfleet schema print --watch", "relayfleet version -x", "--unknown=1"} {
		assert.Error(t, checkCommand(code), code)
	}
}

// checkCommand accepts what prose abbreviates: a flag without its value or its command, and missing arguments.
func checkCommand(code string) error {
	command, args, err := newRoot().Find(strings.Fields(strings.TrimPrefix(code, "relayfleet ")))
	if err != nil {
		return err
	}
	for i, arg := range args {
		flag, _, _ := strings.Cut(arg, "=")
		isFlag := strings.HasPrefix(arg, "-")
		if isFlag && !hasFlag(command, flag) || !isFlag && i == 0 && command.HasSubCommands() {
			return fmt.Errorf("%s has no %s", command.CommandPath(), arg)
		}
	}
	return nil
}

// hasFlag searches the command and its subcommands.
func hasFlag(command *cobra.Command, flag string) bool {
	command.InitDefaultHelpFlag()
	return command.Flag(strings.TrimPrefix(flag, "--")) != nil ||
		len(flag) == 2 && command.Flags().ShorthandLookup(flag[1:]) != nil ||
		slices.ContainsFunc(command.Commands(), func(sub *cobra.Command) bool { return hasFlag(sub, flag) })
}
