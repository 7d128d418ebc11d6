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

// flagsOfOtherPrograms are the flags of Helm and krew that pages name without a command.
var flagsOfOtherPrograms = []string{"--force-conflicts", "--manifest-url", "--rollback-on-failure", "--server-side", "--set-string", "--take-ownership"}

func TestInlineCommandsAndFlagsExist(t *testing.T) {
	pages, err := docs.Read("..")
	require.NoError(t, err)
	isCommand := regexp.MustCompile(`^(kubectl relayfleet |relayfleet |schema |failed |--[a-z])`).MatchString
	checked := 0
	for _, page := range pages {
		for _, code := range page.InlineCode() {
			if flag, _, _ := strings.Cut(code, "="); isCommand(code) && !slices.Contains(flagsOfOtherPrograms, flag) {
				checked++
				assert.NoError(t, checkCommand(code, namesPlugin(page)), "%s: `%s`", page.Path, code)
			}
		}
	}
	require.NotZero(t, checked)
}

func TestInlineCommandWithMistakeIsDetected(t *testing.T) {
	for _, code := range []string{"relayfleet run", "schema show", "relayfleet schema print --watch", "relayfleet version -x", "--unknown=1"} {
		require.Error(t, checkCommand(code, true), code)
	}
	for _, code := range []string{"kubectl relayfleet schema", "kubectl relayfleet failed replay", "kubectl relayfleet status [--payload]"} {
		require.Error(t, checkCommand(code, true), code)
	}
	require.Error(t, checkCommand("--as-group", false))
	require.NoError(t, checkCommand("--as-group", true))
}

const pluginName = "kubectl relayfleet"

func namesPlugin(page docs.Page) bool {
	return strings.Contains(page.Prose, pluginName) || slices.ContainsFunc(page.Blocks, func(b docs.Block) bool { return strings.Contains(b.Code, pluginName) })
}

// checkCommand takes an abbreviation for one of the plugin only on a page that names the plugin.
func checkCommand(code string, pageNamesPlugin bool) error {
	if words, isPlugin := strings.CutPrefix(code, pluginName); isPlugin {
		return checkWords(rootFor("kubectl-relayfleet"), words)
	}
	words, isComplete := strings.CutPrefix(code, "relayfleet ")
	err := checkWords(newRoot(), words)
	if err != nil && !isComplete && pageNamesPlugin {
		return checkWords(rootFor("kubectl-relayfleet"), words)
	}
	return err
}

// checkWords accepts what prose abbreviates: a flag without its value or its command, and missing
// arguments.
func checkWords(root *cobra.Command, words string) error {
	root.InitDefaultVersionFlag()
	command, args, err := root.Find(strings.Fields(strings.NewReplacer("[", "", "]", "").Replace(words)))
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
