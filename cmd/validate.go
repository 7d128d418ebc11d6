package cmd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"

	"github.com/spf13/cobra"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/relayfleet/relayfleet/relay/settings"
)

func newValidate() *cobra.Command {
	f := settingsFlags{publishes: true}
	c := &cobra.Command{
		Use:   "validate FILE",
		Short: "Checks a settings file or OutboxRelay manifests, and lists every problem",
		Long: `Checks a settings file or OutboxRelay manifests, and lists every problem.

It needs no cluster, database or broker. Use - as FILE to read standard input.

In manifests, each OutboxRelay and OutboxReplay is checked against this version's CRDs and the
relays' own rules, and other kinds are skipped. With a settings file, flags add values just as they
do for a relay.`,
		Example: `  relayfleet validate orders.yaml`,
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			file, err := readText(args[0], c.InOrStdin())
			if err != nil {
				return err
			}
			if manifestKey.Match(file) && !settings.Sets(file, "version") {
				return validateManifests(c.Context(), c.OutOrStdout(), file)
			}
			if err := validateSettings(&f, args[0], file); err != nil {
				return err
			}
			_, err = fmt.Fprintln(c.OutOrStdout(), "valid")
			return err
		},
	}
	f.add(c)
	c.Flag("config").Hidden = true // FILE replaces it.
	return c
}

// manifestKey matches a key that Kubernetes manifests have and settings files lack. Unlike a
// parser, it also works on invalid YAML.
var manifestKey = regexp.MustCompile(`(?m)^[^#\n]*\b(apiVersion["' ]*:|kind\W+Outbox)`)

// validateSettings validates a settings file together with the flags. Unlike settingsFlags.load, it
// takes the content, because the file may be a pipe that can be read only once.
func validateSettings(f *settingsFlags, name string, file []byte) error {
	if err := cmp.Or(settings.CheckSpaces(file), settings.CheckOneDocument(file)); err != nil {
		return err
	}
	if !settings.Sets(file, "fleet.uid") {
		if err := f.readVariables(); err != nil {
			return err
		}
	}
	f.config = name
	overrides, err := f.overrides()
	if err == nil {
		_, err = settings.ParseWith(file, overrides)
	}
	return err
}

var lineEnd = regexp.MustCompile(`\r\n?`)

// readText reads a file, or stdin for "-", and converts it to UTF-8 with \n line endings. Windows
// PowerShell redirects output as UTF-16.
func readText(name string, stdin io.Reader) ([]byte, error) {
	text, err := settings.ReadFile(name, stdin)
	if err != nil && settings.LooksLikeURI(name) {
		return nil, misplacedURI("FILE")
	} else if err != nil {
		return nil, err
	}
	text, _, err = transform.Bytes(unicode.BOMOverride(transform.Nop), text)
	if err == nil && len(text) == 0 {
		return nil, errors.New("the file is empty")
	}
	return lineEnd.ReplaceAll(text, []byte("\n")), err
}
