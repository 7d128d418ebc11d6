package cmd

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// settingsFlags give a command its settings. A flag wins over its variable, and both win over the
// file.
type settingsFlags struct {
	// publishes: the command needs brokers and a topic.
	publishes bool
	// hasOwnTopic: the command publishes, but not to the fleet's topic, which it does not need.
	hasOwnTopic bool
	// asOwner: the command changes the table, so it does not use the login of the settings file.
	asOwner bool

	config, databaseURL, uriFile, table, brokers, topic, delivery string

	command *cobra.Command
	// withVariable are the names of the flags that have a variable.
	withVariable []string
}

func (f *settingsFlags) add(c *cobra.Command) {
	f.command = c
	login, unneeded := "", ""
	if f.asOwner {
		login = " of the table's owner"
		c.Flags().StringVar(&f.uriFile, "uri-file", "", "a file with the connection URI of the table's owner, instead of --database-url")
	}
	if !f.publishes {
		unneeded = "; not required"
	}
	c.Flags().StringVar(&f.config, "config", "", "a settings file; the other flags override its values")
	c.Flags().StringVar(&f.databaseURL, "database-url", "", "the connection URL"+login+", as psql takes it")
	c.Flags().StringVar(&f.table, "table", "", "the outbox table, as name or schema.name; without a settings file, public.outbox")
	c.Flags().StringVar(&f.brokers, "brokers", "", "Kafka's bootstrap servers, as host:port, separated by commas"+unneeded)
	if f.hasOwnTopic {
		unneeded = "; not required"
	}
	c.Flags().StringVar(&f.topic, "topic", "", "the topic for rows that do not specify one"+unneeded)
	c.Flags().StringVar(&f.delivery, "delivery", "", "AtLeastOnce, or ExactlyOnce, which needs the table relayfleet_journal; without a settings file, AtLeastOnce")
	f.addVariables("config", "database-url", "table", "brokers", "topic", "delivery")
}

// addVariables gives flags a variable. It is read by load and not as the flag's default, which
// --help would print. No such flag may end in "port" or "host": Kubernetes sets variables of these
// names for every Service.
func (f *settingsFlags) addVariables(flags ...string) {
	for _, name := range flags {
		f.command.Flag(name).Usage += " [$" + variableOf(name) + "]"
	}
	f.withVariable = append(f.withVariable, flags...)
}

func variableOf(flag string) string {
	return "RELAYFLEET_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

func (f *settingsFlags) load() (settings.Settings, error) {
	if err := f.readVariables(); err != nil {
		return settings.Settings{}, err
	}
	overrides, err := f.overrides()
	if err != nil {
		return settings.Settings{}, err
	}
	if f.config == "" {
		return settings.WithoutFile(overrides)
	}
	data, err := os.ReadFile(f.config)
	if err != nil {
		return settings.Settings{}, fmt.Errorf("read settings: %w", err)
	}
	return settings.ParseWith(data, overrides)
}

func (f *settingsFlags) readVariables() error {
	if f.isOperators() {
		return nil
	}
	for _, name := range f.withVariable {
		flag := f.command.Flag(name)
		value, isSet := os.LookupEnv(variableOf(name))
		// Compose passes an unset variable on as an empty one. Only for an address does that mean
		// something: none.
		if flag.Changed || !isSet || value == "" && !strings.HasSuffix(name, "listen") {
			continue
		}
		if name != "database-url" && isMisplacedURI(value) {
			return misplacedURI(variableOf(name))
		}
		if f.command.Flags().Set(name, value) != nil {
			return fmt.Errorf("%s must be a %s such as %s", variableOf(name), flag.Value.Type(), flag.DefValue)
		}
	}
	return nil
}

// isOperators reports whether the operator has written the file. The resource alone then decides,
// whatever variables a pod has.
func (f *settingsFlags) isOperators() bool {
	data, err := os.ReadFile(f.config)
	return err == nil && settings.Sets(data, "fleet.uid")
}

// plaintextScheme precedes the broker addresses that Testcontainers and Java clients give.
const plaintextScheme = "PLAINTEXT://"

func isMisplacedURI(value string) bool {
	return settings.LooksLikeURI(strings.ReplaceAll(value, plaintextScheme, ""))
}

func misplacedURI(place string) error {
	return fmt.Errorf("%s takes no URI; a database's URI belongs in --database-url or %s", place, variableOf("database-url"))
}

func (f *settingsFlags) overrides() (settings.Overrides, error) {
	o := settings.Overrides{
		DatabaseURL: f.databaseURL, URIFile: f.uriFile, Topic: f.topic, Brokers: parseBrokers(f.brokers), DatabaseOnly: !f.publishes || f.hasOwnTopic,
		Delivery: settings.Delivery(f.delivery),
	}
	for _, name := range []string{"config", "uri-file", "table", "brokers", "topic", "delivery"} {
		if flag := f.command.Flag(name); flag != nil && isMisplacedURI(flag.Value.String()) {
			return o, fmt.Errorf("%w\n--%s is %s", misplacedURI("--"+name), name, flag.Usage)
		}
	}
	err := f.checkRequired()
	if err == nil && f.table != "" {
		o.Table, err = parseTable(f.table)
	}
	return o, err
}

func (f *settingsFlags) checkRequired() error {
	if f.command.Flags().Changed("database-url") && f.databaseURL == "" {
		return errors.New("--database-url is empty: check that the variable that you pass is set")
	}
	var missing []error
	need := func(isMissing bool, flag, otherwise string) {
		if isMissing {
			missing = append(missing, fmt.Errorf("--%s is required, or %s, or %s", flag, variableOf(flag), otherwise))
		}
	}
	const file = "a settings file in --config"
	need(f.asOwner && f.databaseURL+f.uriFile == "", "database-url", "--uri-file: the login of the table's owner")
	need(!f.asOwner && f.config+f.databaseURL == "", "database-url", file)
	need(f.publishes && f.config+f.brokers == "", "brokers", file)
	need(f.publishes && !f.hasOwnTopic && f.config+f.topic == "", "topic", file)
	return errors.Join(missing...)
}

// parseBrokers adds Kafka's usual port to a bare host name, as kcat does.
func parseBrokers(list string) []string {
	brokers := strings.Fields(strings.NewReplacer(",", " ", plaintextScheme, "").Replace(list))
	for i, broker := range brokers {
		if !strings.Contains(broker, ":") {
			brokers[i] += ":9092"
		}
	}
	return brokers
}

var tableName = regexp.MustCompile(`^(?:("(?:[^"]|"")+"|[^".]+)\.)?("(?:[^"]|"")+"|[^".]+)$`)

// parseTable reads name or schema.name. Names are verbatim, as in the catalog; one with a dot needs
// SQL's quotes.
func parseTable(text string) (settings.Table, error) {
	parts := tableName.FindStringSubmatch(text)
	if parts == nil {
		return settings.Table{}, fmt.Errorf("--table %q is not schema.name", text)
	}
	table := settings.Table{Schema: "public", Name: unquoteName(parts[2])}
	if parts[1] != "" {
		table.Schema = unquoteName(parts[1])
	}
	return table, nil
}

func unquoteName(name string) string {
	if !strings.HasPrefix(name, `"`) {
		return name
	}
	return strings.ReplaceAll(name[1:len(name)-1], `""`, `"`)
}
