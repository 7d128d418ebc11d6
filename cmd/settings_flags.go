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

// settingsFlags are the flags from which a command loads its settings. A flag overrides its
// environment variable, and both override the settings file.
type settingsFlags struct {
	// publishes is set if the command needs brokers and a topic.
	publishes bool
	// hasOwnTopic is set if the command publishes to a topic of its own, so --topic is optional.
	hasOwnTopic bool
	// asOwner is set if the command needs the table owner's login instead of the relays'.
	asOwner bool

	config, databaseURL, uriFile, table, brokers, topic, delivery string
	// manifest is the content of the file in --manifest.
	manifest []byte

	command *cobra.Command
	// withVariable lists the flags that an environment variable can set.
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
	c.Flags().StringVar(&f.databaseURL, "database-url", "",
		"the connection URL"+login+"; sslmode defaults to verify-full, except on loopback")
	c.Flags().StringVar(&f.table, "table", "", "the outbox table, as name or schema.name; without a settings file, public.outbox")
	c.Flags().StringVar(&f.brokers, "brokers", "", "Kafka's bootstrap servers, as host:port, separated by commas"+unneeded)
	if f.hasOwnTopic {
		unneeded = "; not required"
	}
	c.Flags().StringVar(&f.topic, "topic", "", "the topic for rows that do not specify one"+unneeded)
	c.Flags().StringVar(&f.delivery, "delivery", "",
		"AtLeastOnce, or ExactlyOnce, which needs the table relayfleet_journal; without a settings file, AtLeastOnce")
	f.addVariables("config", "database-url", "table", "brokers", "topic", "delivery")
}

// addVariables lets RELAYFLEET_* environment variables set the flags. They are not used as the
// flags' defaults, because --help would print their values. No such flag may end in "port" or
// "host": Kubernetes sets variables with those endings for every Service.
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
	data, err := readSettings(f.config)
	if err != nil {
		return settings.Settings{}, err
	}
	return settings.ParseWith(data, overrides)
}

// readSettings reads a settings file. A second document only gets a warning, so that a relay with
// such a file still starts.
func readSettings(path string) ([]byte, error) {
	data, err := settings.ReadFile(path, nil)
	if err != nil {
		return nil, fmt.Errorf("read settings: %w", err)
	}
	if err := settings.CheckOneDocument(data); err != nil {
		newLog(false).Warn("ignoring part of the settings", "error", err)
	}
	return data, nil
}

func (f *settingsFlags) readVariables() error {
	if f.isWrittenByOperator() {
		return nil
	}
	for _, name := range f.withVariable {
		flag := f.command.Flag(name)
		value, isSet := os.LookupEnv(variableOf(name))
		// An empty variable counts as unset, because Docker Compose passes unset variables as
		// empty. The exception is a listen address, where empty turns the endpoint off.
		countsAsUnset := value == "" && !strings.HasSuffix(name, "listen")
		if flag.Changed || !isSet || countsAsUnset {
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

// isWrittenByOperator reports whether the operator has written the settings file. Environment
// variables are then ignored, so that the OutboxRelay alone decides.
func (f *settingsFlags) isWrittenByOperator() bool {
	data, err := settings.ReadFile(f.config, nil)
	return err == nil && settings.Sets(data, "fleet.uid")
}

// plaintextScheme is a prefix that Testcontainers and Java clients put before broker addresses.
// --brokers accepts and ignores it.
const plaintextScheme = "PLAINTEXT://"

func isMisplacedURI(value string) bool {
	return settings.LooksLikeURI(strings.ReplaceAll(value, plaintextScheme, ""))
}

func misplacedURI(place string) error {
	return fmt.Errorf("%s takes no URI; a database's URI belongs in --database-url or %s", place, variableOf("database-url"))
}

func (f *settingsFlags) overrides() (settings.Overrides, error) {
	o := settings.Overrides{
		DatabaseURL:  f.databaseURL,
		URIFile:      f.uriFile,
		Topic:        f.topic,
		Brokers:      parseBrokers(f.brokers),
		DatabaseOnly: !f.publishes || f.hasOwnTopic,
		Delivery:     settings.Delivery(f.delivery),
		Manifest:     f.manifest,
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
	usesFleetTopic := f.publishes && !f.hasOwnTopic && f.manifest == nil
	need(usesFleetTopic && f.config == "" && f.topic == "", "topic", file)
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
