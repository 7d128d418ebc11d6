package cmd

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// withoutURIs redacts the connection strings of args from an error. Errors about flags and files
// quote their arguments, which would reveal a password.
func withoutURIs(err error, args []string) error {
	hidden := hideURIs(err.Error(), args)
	if hidden == err.Error() {
		return err
	}
	return errors.New(hidden + "\nA URI is not shown, because it may hold a password. A database's URI belongs after --database-url.")
}

// refuseURIAsHelpTopic makes `help URI` fail. Cobra would print the unknown topic itself, password
// included, without returning an error that could be redacted.
func refuseURIAsHelpTopic(root *cobra.Command) {
	root.PersistentPreRunE = func(c *cobra.Command, args []string) error {
		if c.Name() == "help" && slices.ContainsFunc(args, settings.LooksLikeURI) {
			return misplacedURI("help")
		}
		return nil
	}
}

func hideURIs(text string, args []string) string {
	for _, arg := range args {
		if name, value, _ := strings.Cut(arg, "="); strings.HasPrefix(name, "-") && !settings.LooksLikeURI(name) {
			arg = value
		}
		if settings.LooksLikeURI(arg) {
			quoted := strconv.Quote(arg)
			text = strings.NewReplacer(arg, "<URI>", quoted[1:len(quoted)-1], "<URI>", strings.TrimLeft(arg, "-"), "<URI>").Replace(text)
		}
	}
	return text
}
