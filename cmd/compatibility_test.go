package cmd

import (
	"flag"
	"fmt"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/cmd/plugin"
	"github.com/relayfleet/relayfleet/controllers/conditions"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
)

var pinNames = flag.Bool("pin-names", false, "add this build's public names to testdata/names.txt")

// The list holds what publicNames has returned in any release. A line is only removed, by hand, for
// a deliberate break that has its step in the changelog.
func TestPublicNamesAreKept(t *testing.T) {
	const list = "testdata/names.txt"
	current, pinned := publicNames(t), strings.Split(strings.TrimSpace(fileText(t, list)), "\n")
	if *pinNames {
		all := slices.Concat(pinned, current)
		slices.Sort(all)
		require.NoError(t, os.WriteFile(list, []byte(strings.Join(slices.Compact(all), "\n")+"\n"), 0o644))
	}
	require.Empty(t, slices.DeleteFunc(pinned, func(name string) bool { return slices.Contains(current, name) }), "names that are gone")
}

// publicNames are the names that users and their programs rely on.
func publicNames(t *testing.T) []string {
	t.Helper()
	return slices.Concat(
		apiFields(t, "outboxrelays"), apiFields(t, "outboxreplays"), conditionReasons(t), commandFlags(newRoot()),
		settingsKeys("setting ", reflect.TypeFor[settings.Settings]()), settingsKeys("replay setting ", reflect.TypeFor[settings.Replay]()),
		metricLabels(t), findingCodes(), sqlObjects(t), recordHeaders(),
		commandFlags(plugin.New("test")), jsonOutputs(t), chartValues(t), exportedAPI(t))
}

func fileText(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(data)
}

// captures returns the first group of each match, behind prefix.
func captures(prefix, pattern, text string) (names []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		names = append(names, prefix+match[1])
	}
	return names
}

type fieldSchema struct {
	Type       string
	Enum       []any
	Properties map[string]fieldSchema
	Items      *fieldSchema
}

func (s fieldSchema) names(path string) []string {
	names := []string{strings.TrimSpace(path + " " + s.Type)}
	for _, value := range s.Enum {
		names = append(names, fmt.Sprintf("%s=%v", path, value))
	}
	for name, field := range s.Properties {
		names = append(names, field.names(path+"."+name)...)
	}
	if s.Items != nil {
		names = append(names, s.Items.names(path+"[]")...)
	}
	return names
}

func apiFields(t *testing.T, resource string) (names []string) {
	t.Helper()
	var crd struct {
		Spec struct {
			Versions []struct {
				Name   string
				Served bool
				Schema struct{ OpenAPIV3Schema fieldSchema }
			}
		}
	}
	require.NoError(t, yaml.Unmarshal([]byte(fileText(t, "../config/install/crd/outbox.relayfleet.io_"+resource+".yaml")), &crd))
	for _, version := range crd.Spec.Versions {
		if version.Served {
			names = append(names, version.Schema.OpenAPIV3Schema.names("field "+version.Name+" "+resource)...)
		}
	}
	return names
}

// conditionReasons reads the page that a test of the controllers keeps equal to their code,
// and the catalog's reasons of OutboxReplay.
func conditionReasons(t *testing.T) []string {
	t.Helper()
	var names []string
	for _, reason := range conditions.ReplayReasons {
		names = append(names, "replay reason "+reason.Name)
	}
	for section := range strings.SplitSeq(fileText(t, "../docs/reference/conditions.md"), "\n## ") {
		condition, table, _ := strings.Cut(section, "\n")
		names = append(names, captures("condition "+condition+" ", `(?m)^\| (\w+) \| (True|False|Unknown) \|`, table)...)
	}
	return names
}

func commandFlags(c *cobra.Command) []string {
	name := "command " + c.CommandPath()
	usage := c.LocalFlags().FlagUsages()
	names := slices.Concat([]string{name}, captures(name+" ", `(?m)^ +(-\w),`, usage), captures(name+" ", `(?m)^ +(?:-\w, )?(--[\w-]+)`, usage))
	names = append(names, captures(name+" $", `\[\$(\w+)\]`, usage)...)
	for _, sub := range c.Commands() {
		names = append(names, commandFlags(sub)...)
	}
	return names
}

func settingsKeys(prefix string, of reflect.Type) (names []string) {
	for of.Kind() == reflect.Pointer || of.Kind() == reflect.Slice {
		of = of.Elem()
	}
	if of.Kind() != reflect.Struct {
		return nil
	}
	for _, field := range reflect.VisibleFields(of) {
		if key, _, _ := strings.Cut(field.Tag.Get("json"), ","); key != "" && key != "-" {
			names = append(append(names, prefix+key), settingsKeys(prefix+key+".", field.Type)...)
		}
	}
	return names
}

// metricLabels reads the page that tests of relay and controllers keep equal to what they serve.
func metricLabels(t *testing.T) (names []string) {
	t.Helper()
	row := regexp.MustCompile("(?m)^\\| `(relayfleet_\\w+)` \\| (\\w+) \\|(?: `(\\w+)`: ([^|]+))?")
	for _, match := range row.FindAllStringSubmatch(fileText(t, "../docs/reference/metrics.md"), -1) {
		metric := "metric " + match[1] + " " + match[2]
		names = append(append(names, metric), captures(metric+" "+match[3]+"=", `(\w+)`, match[4])...)
	}
	return names
}

func findingCodes() (names []string) {
	for _, row := range problem.Rows() {
		if row.Severity != "" {
			names = append(names, "finding "+string(row.Code))
		}
	}
	return names
}

func sqlObjects(t *testing.T) (names []string) {
	t.Helper()
	for _, preset := range settings.Presets() {
		mapping, _ := settings.LookupPreset(preset)
		use := schema.Use{Order: sqlstore.Order{ByKey: true, Halt: true, ByPriority: mapping.Priority != ""}, Retention: &sqlstore.Retention{}}
		use.ExactlyOnce = mapping.ByShard()
		ddl, err := tablesql.Print(preset, outbox.Table{Schema: "public", Name: "outbox"}, "relay", use)
		require.NoError(t, err)
		names = append(names, captures("index "+preset+" ", `CREATE INDEX "(\w+)"`, ddl)...)
		names = append(names, captures("trigger "+preset+" ", `TRIGGER "?(\w+)"? AFTER`, ddl)...)
		for _, table := range regexp.MustCompile(`(?s)CREATE TABLE [^(]*"(\w+)" \((.*?)\n\)`).FindAllStringSubmatch(ddl, -1) {
			names = append(names, captures("column "+preset+" "+table[1]+".", `(?m)^ +([a-z_]+) `, table[2])...)
		}
	}
	return names
}

func recordHeaders() (names []string) {
	for _, header := range []string{
		publish.EventIDHeader, publish.GenerationHeader, publish.RowIDHeader, publish.CreatedAtHeader, publish.ContentTypeHeader, publish.DebeziumIDHeader,
	} {
		names = append(names, "header "+header)
	}
	return names
}
