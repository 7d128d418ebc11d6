package settings

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Fleets with preset Debezium may have a topic that they do not use. Published rows are deleted, so
// giving that topic a meaning would lose their events.
func TestOnlyATemplateGivesPresetDebeziumAConstantTopic(t *testing.T) {
	const base = "version: 2\nordering: {mode: None}\ntable: {schema: public, name: outbox}\ndatabase: {uriFile: /uri}\nkafka: {bootstrapServers: ['kafka:9092']}\n"
	for keys, want := range map[string][2]string{
		"topic: orders; mapping: {preset: Debezium}":                             {"orders", "outbox.event.{aggregatetype}"},
		"topic: orders; mapping: {preset: Debezium, columns: {topic: ''}}":       {"orders", "outbox.event.{aggregatetype}"},
		"topicFrom: {template: 'a.{b}'}; mapping: {preset: Debezium}":            {"", "a.{b}"},
		"topicFrom: {template: orders}; mapping: {preset: Debezium}":             {"orders", "orders"},
		"topic: old; topicFrom: {template: orders}; mapping: {preset: Debezium}": {"old", "orders"},
	} {
		s, err := Parse([]byte(base + strings.ReplaceAll(keys, "; ", "\n")))
		require.NoError(t, err, keys)
		require.Equal(t, want, [2]string{s.Topic, s.TableMapping().TopicTemplate}, keys)
	}
}
