package cmd

import (
	"cmp"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/relayfleet/relayfleet/relay"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
)

type printFlags struct {
	source                       settingsFlags
	changes                      schema.Changes
	preset                       string
	byKey, byPriority, retention bool
}

// defaultRoleNote warns that the grants are for the default role. It goes to standard error, where
// a user who pipes the SQL to psql sees it. The note is an SQL comment, because "docker run -t" and
// "2>&1" mix it into the SQL.
const defaultRoleNote = `-- Note: the grants are for the role "relayfleet", which must exist before this SQL runs.
-- Name the role of your relays with --role, or leave its grants out with --role "".
`

func newSchemaPrint() *cobra.Command {
	var f printFlags
	c := &cobra.Command{
		Use:   "print [--config FILE | --preset NAME]",
		Short: "Prints the SQL that creates an outbox table, with indexes and grants",
		Long: `Prints the SQL that creates an outbox table, with indexes and grants.

It needs no database, so you can use it to write a migration. Create the role that gets the grants
before you run the SQL.

Without --config or --preset, it prints the preset Queue.

With --config, it prints what "relayfleet relay --create" would create for that settings file.
--own-schema is then on, and grants are printed only with --role.`,
		Example: `  relayfleet schema print --preset Queue --table public.outbox --role relay`,
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			text, err := f.ddl()
			if err != nil {
				return err
			}
			if f.changes.Role != "" && !c.Flags().Changed("role") {
				c.PrintErr(defaultRoleNote)
			}
			_, err = io.WriteString(c.OutOrStdout(), text)
			return err
		},
	}
	c.Flags().StringVar(&f.source.config, "config", "", "a settings file, instead of --preset; --table and --delivery override its values")
	c.Flags().StringVar(&f.preset, "preset", "", "the table's layout: "+strings.Join(settings.Presets(), ", "))
	c.Flags().StringVar(&f.source.table, "table", "public.outbox", "the outbox table, as schema.name")
	c.Flags().StringVar(&f.source.delivery, "delivery", "",
		"AtLeastOnce (the default), or ExactlyOnce, which adds the table relayfleet_journal")
	f.source.command = c
	f.source.addVariables("config", "table", "delivery")
	c.Flags().StringVar(&f.changes.Role, "role", "relayfleet", `the relays' role, which must exist and gets the grants; "" leaves them out`)
	c.Flags().BoolVar(&f.byKey, "ordering-key", false, "add what ordering.mode Key needs")
	c.Flags().BoolVar(&f.byPriority, "priority", false, "add what priority.enabled needs")
	c.Flags().BoolVar(&f.retention, "retention", false, "add what retention.policy Delete needs; for Queue, retention.sentSeconds")
	c.MarkFlagsMutuallyExclusive("config", "preset")
	addCreationFlags(c, &f.changes)
	return c
}

func (f *printFlags) ddl() (string, error) {
	if err := f.source.readVariables(); err != nil {
		return "", err
	}
	switch {
	case f.preset != "" || f.source.config == "": // --preset overrides RELAYFLEET_CONFIG.
		return f.presetDDL()
	case f.byKey || f.byPriority || f.retention:
		return "", errors.New("--ordering-key, --priority and --retention are for --preset: with --config, the settings file decides")
	}
	return f.settingsDDL()
}

func (f *printFlags) presetDDL() (string, error) {
	delivery := cmp.Or(settings.Delivery(f.source.delivery), settings.AtLeastOnce)
	if delivery != settings.AtLeastOnce && delivery != settings.ExactlyOnce {
		return "", errors.New("--delivery is neither AtLeastOnce nor ExactlyOnce")
	}
	use := schema.Use{
		Order:       sqlstore.Order{ByKey: f.byKey, Halt: f.byKey, ByPriority: f.byPriority},
		ExactlyOnce: delivery == settings.ExactlyOnce,
	}
	if f.retention {
		use.Retention = &sqlstore.Retention{Window: time.Hour} // The duration does not affect the DDL.
	}
	table, err := parseTable(f.source.table)
	if err != nil {
		return "", err
	}
	preset := cmp.Or(f.preset, string(settings.PresetQueue))
	return f.changes.Print(preset, outbox.Table(table), use)
}

// settingsDDL returns the DDL for a settings file. Omitted flags default to what `relay --create`
// does.
func (f *printFlags) settingsDDL() (string, error) {
	isSet := f.source.command.Flags().Changed
	if !isSet("table") {
		f.source.table = ""
	}
	if !isSet("role") {
		f.changes.Role = ""
	}
	f.changes.OwnSchema = f.changes.OwnSchema || !isSet("own-schema")
	f.source.uriFile = "unused" // The file need not name a database.
	s, err := f.source.load()
	if err != nil {
		return "", err
	}
	return relay.PrintSchema(s, f.changes)
}
