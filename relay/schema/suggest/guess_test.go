package suggest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/settings"
)

var typeAliases = map[string]string{"time": "timestamp with time zone", "localtime": "timestamp without time zone", "int": "bigint", "bool": "boolean"}

// table reads columns as "name type[!][=default]", where ! is NOT NULL. The first is the primary
// key. A row has its values between bars, with - for NULL and a time's age in seconds.
func table(definition string, rows ...string) Table {
	t := Table{Table: outbox.Table{Schema: "public", Name: "outbox"}, ReadAt: time.Unix(1_800_000_000, 0)}
	for i, text := range strings.Split(definition, ", ") {
		c := &Column{}
		c.Name, text, _ = strings.Cut(text, " ")
		text, c.Default, _ = strings.Cut(text, "=")
		c.Type, c.NotNull = strings.CutSuffix(text, "!")
		if long, isAlias := typeAliases[c.Type]; isAlias {
			c.Type = long
		}
		for _, row := range rows {
			var value *string
			if text := strings.Split(row, "|")[i]; text != "-" {
				value = &text
			}
			c.Sample = append(c.Sample, value)
		}
		t.Columns = append(t.Columns, c)
	}
	t.UniqueKeys = [][]string{{t.Columns[0].Name}}
	return t
}

func parse(file string) (settings.Settings, error) {
	return settings.ParseWith([]byte(file), settings.Overrides{URIFile: "uri", Brokers: []string{"kafka:9092"}})
}

// mappingOf requires that only the given roles are asked about, and answers them with "".
func mappingOf(t *testing.T, table Table, asked ...string) settings.TableMapping {
	t.Helper()
	s, err := Guess(table, "orders")
	require.NoError(t, err)
	require.Len(t, s.Open(), len(asked), s.YAML(Output{}))
	for i, e := range s.Entries {
		if slices.Contains(asked, strings.TrimPrefix(e.Key, "mapping.columns.")) {
			s.Entries[i].Value = `""`
		}
	}
	parsed, err := parse(s.YAML(Output{}))
	require.NoError(t, err, s.YAML(Output{}))
	return parsed.TableMapping()
}

func TestMarkIsFoundInAnySpelling(t *testing.T) {
	for kind, names := range map[string]string{
		"time": "sent_at SentOn ProcessedOnUtc processedonutc dateProcessed DATE_SENT published_date dt_dispatched message_sent_time completion_date delivered_ts",
		"bool": "published IsProcessed is_sent wasDelivered sent_to_kafka processed_flag done",
	} {
		for name := range strings.FieldsSeq(names) {
			assert.Equal(t, name, mappingOf(t, table("id uuid!, payload text, "+name+" "+kind)).SentAt)
		}
	}
}

func TestRolesOfOtherTables(t *testing.T) {
	m := mappingOf(t, table("SequenceNumber int!, SentTime time!, EnqueueTime time, Headers text, MessageId uuid!, Body text!, ContentType text!"))
	assert.Equal(t, []string{"SentTime", "relay_sent_at", "MessageId", "Body", "ContentType"}, []string{m.CreatedAt, m.SentAt, m.EventID, m.Payload, m.ContentType},
		"a time that is NOT NULL is no mark")

	m = mappingOf(t, table("id text!, invocation text, nextattempttime localtime, attempts int, blocked bool, processed bool, topic text!=''::text", "a|{}|-30|0|false|false|"), "key")
	assert.Equal(t, []string{"invocation", "processed", "relay_attempts", "relay_next_attempt_at", "", ""},
		[]string{m.Payload, m.SentAt, m.Attempts, m.NextAttemptAt, m.Topic, m.TopicTemplate}, "the application's counter and retry time stay its own")

	m = mappingOf(t, table("id int!, event text!, data jsonb, metadata text, idempotency_key text, sent bool", "1|Placed|{}|a=b|x|-"), "key")
	assert.Equal(t, []string{"data", "", ""}, []string{m.Payload, m.Headers, m.Key})

	m = mappingOf(t, table("id int!, payload jsonb, created_at time!", `1|{"data":{},"metadata":{}}|5`))
	assert.Equal(t, "payload", m.Payload, "data and metadata are an ordinary event")
}

func TestTablesOfPresetsNeedNoNewColumn(t *testing.T) {
	const common = "id int!, event_id uuid!, topic text, key text, payload bytea, headers jsonb, created_at time!=now(), sent_at time, failed_at time, last_error text, "
	queue := table(common + "attempts int, next_attempt_at time")
	rows := table(common + "attempts int!=0, next_attempt_at time!=now(), status text!='READY'::text, generation int!=0, claim_token uuid, lease_until time")
	rows.column("status").Declared = []string{"READY", "INPROGRESS", "SENT", "FAILED"}
	for preset, table := range map[settings.Preset]Table{settings.PresetQueue: queue, settings.PresetRelayfleet: rows} {
		table.column("id").Rising = true
		want := preset.Mapping()
		want.Priority = ""
		assert.Equal(t, want, mappingOf(t, table))
	}
}

func TestVagueTopicColumnYieldsToTheGivenTopic(t *testing.T) {
	const definition = "id int!, payload text, sent bool!, channel text!"
	assert.Empty(t, mappingOf(t, table(definition, "1|x|true|mail"), "key").Topic)
	s, err := Guess(table(definition, "1|x|true|orders"), "orders")
	require.NoError(t, err)
	assert.Regexp(t, `(?s)Your topic also occurs in channel.*topic: \[channel, ""\]`, s.YAML(Output{}))
}

func TestRowsAreKeptWithAWarning(t *testing.T) {
	s, err := Guess(table("id int!, payload text, created_at time!, retries int!", "1|x|5|0"), "orders")
	require.NoError(t, err)
	assert.Regexp(t, `(?s)grows forever.*policy: Keep`, s.YAML(Output{}))
}

func TestRouteOfPresetIsAnnounced(t *testing.T) {
	s, err := Guess(table("id uuid!, aggregatetype text!, aggregateid text!, payload text, sent bool!", "1|order|a|{}|true"), "orders")
	require.NoError(t, err)
	assert.Regexp(t, `(?s)ignores your topic orders.*topicFrom: {template: orders}`, s.Spec(settings.Settings{Topic: "orders"}, Output{}))
	parsed, err := parse(s.YAML(Output{}) + "topicFrom: {template: orders}")
	require.NoError(t, err)
	assert.Equal(t, "orders", parsed.TableMapping().TopicTemplate)
	assert.Empty(t, parsed.Mapping.Headers, "the router sends no content type")
}

func TestJSONInTextIsStated(t *testing.T) {
	for payload, isJSON := range map[string]bool{" [1]": true, "-": true, "[" + strings.Repeat("1,", maxValueLength): true, "[x] y": false, "1": false} {
		m := mappingOf(t, table("id int!, payload text, sent bool!", "1|{}|true", "2|"+payload+"|true"))
		assert.Equal(t, isJSON, len(m.ConstantHeaders) == 1, payload)
	}
	assert.Empty(t, mappingOf(t, table("id int!, payload text, sent bool!, mime_type text", "1|{}|true|a/b")).ConstantHeaders)
}

func TestStatusValues(t *testing.T) {
	for want, table := range map[string]Table{
		"0 1":            table("id int!, payload text, published int!=0", "1|x|1"),
		"N Y":            table("id int!, payload text, sent_yn text!='N'::character varying", "1|x|Y"),
		"Waiting Gone":   table("id int!, payload text, state text!, sent_at time", "1|x|Gone|5", "2|x|Waiting|-"),
		"to_send sent":   table("id int!, payload text, step text!", "1|x|sent", "2|x|to_send"),
		"NEW SENT DEAD":  table("id int!, payload text, status text!", "1|x|NEW", "2|x|SENT", "4|x|DEAD", "5|x|SENDING"),
		"false true":     table("id int!, payload text, sent bool!, available_at time!"),
		"true false":     table("id int!, payload text, is_pending bool!"),
		"it's new ended": table("id int!, payload text, status text!='it''s new'::text, sent_at time", "1|x|ended|5"),
	} {
		m := mappingOf(t, table)
		assert.Equal(t, want, strings.TrimSpace(m.Ready+" "+m.Sent+" "+m.Failed))
		assert.Empty(t, m.InProgress, "the application's claimed rows have no lease")
	}
}

func TestCodesAreAskedAboutEvenIfAMarkExplainsThem(t *testing.T) {
	for _, status := range []string{"status int!=0", "status text!='0'::text"} {
		s, err := Guess(table("id int!, payload text, "+status+", sent_at time", "1|x|7|5"), "orders")
		require.NoError(t, err)
		require.Len(t, s.Open(), 1, status)
		assert.Contains(t, s.Open()[0].Why, `The best guess for ready is "0"`)
		assert.Equal(t, `{ready: "", inProgress: "", sent: "7", failed: ""}`, s.Open()[0].Value)
	}
}

func TestSecondFailureStatusIsAskedAbout(t *testing.T) {
	s, err := Guess(table("id int!, payload text, status text!", "1|x|NEW", "2|x|SENT", "3|x|FAILED", "4|x|DEAD"), "orders")
	require.NoError(t, err)
	require.Len(t, s.Open(), 1)
	assert.Contains(t, s.Open()[0].Why, "try rows with FAILED again?")
	assert.Equal(t, `{ready: "", inProgress: "", sent: SENT, failed: DEAD}`, s.Open()[0].Value)
}

func TestRiskyGuessesAreQuestions(t *testing.T) {
	for name, test := range map[string]struct {
		key   string
		table Table
	}{
		"only history":             {"mapping.statuses", table("id int!, payload text, status text!", "1|x|DONE")},
		"numbers":                  {"mapping.statuses", table("id int!, payload text, status int!=0", "1|x|0", "2|x|1")},
		"a code beyond the preset": {"mapping.statuses", table("id int!, payload text, key text, send_status int!, priority int, next_attempt_at time!", "1|x|k|9|0|5")},
		"codes that start at 1":    {"mapping.statuses", table("id int!, payload text, key text, send_status int!=1, priority int, next_attempt_at time!")},
		"codes without a priority": {"mapping.statuses", table("id int!, payload text, send_status int!=0, next_attempt_at time!", "1|x|1|5")},
		"no payload":               {"mapping.columns.payload", table("id int!, sent bool!")},
		"an unknown status":        {"mapping.statuses", table("id int!, payload text, status text!", "1|x|NEW", "2|x|APPROVED", "3|x|SENT")},
		"two that wait":            {"mapping.statuses", table("id int!, payload text, status text!='NEW'::text", "1|x|RETRY", "2|x|SENT")},
		"sent and then consumed":   {"mapping.statuses", table("id int!, payload text, status text!, processed_at time", "1|x|SENT|-", "2|x|PROCESSED|5")},
		"a status that is ignored": {"mapping.statuses", table("id int!, payload text, status text!='new'::text, sent_at time", "1|x|new|5", "2|x|sent|5")},
		"NULL waits":               {"mapping.statuses", table("id int!, payload text, status text='new'::text", "1|x|-", "2|x|sent")},
		"marks that disagree":      {"mapping.columns.sentAt", table("id int!, payload text, sent_at time, processed_at time", "1|x|-|5")},
		"an unknown mark":          {"mapping.columns.sentAt", table("id int!, payload text, created_at time!, verschickt bool!, retries int, key text", "1|x|5|true|0|k")},
		"old rows without a mark":  {"mapping.columns.sentAt", table("id int!, payload text, created_at time!", "1|x|90000")},
		"a mark set by the insert": {"mapping.columns.sentAt", table("id int!, payload text, sent_time time", "1|x|5")},
		"a mark that is never set": {"mapping.columns.sentAt", table("id int!, payload text, created_at time!, sent bool!", "1|x|90000|false")},
		"a flag that is never set": {"mapping.statuses", table("id int!, payload text, created int!, sent int=0, key text", "1|x|1700000000000|0|k")},
		"an optional due time":     {"mapping.columns.nextAttemptAt", table("id int!, payload text, sent bool!, deliver_at time", "1|x|false|-900")},
		"no listener yet":          {"mapping.filter", table("id int!, payload text, subscriber text!")},
		"PHP objects":              {"mapping.columns.payload", table("id int!, body text, sent bool!", `1|O:8:\"Envelope\":2:{}|false`)},
		"several messages":         {"mapping.columns.payload", table("id int!, operations jsonb, sent bool!", `1|[{"Headers":{},"Body":"e30="}]|false`)},
		"an envelope that is cut":  {"mapping.columns.payload", table("id int!, body text, sent bool!", `1|{"headers":{},"body":{"a":"bc|false`)},
		"unknown names":            {"mapping.columns.payload", table("id int!, eins text, zwei text, key text")},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := Guess(test.table, "orders")
			require.NoError(t, err)
			require.Len(t, s.Open(), 1, s.YAML(Output{}))
			assert.Equal(t, test.key, s.Open()[0].Key)
			_, err = parse(s.YAML(Output{}))
			require.ErrorContains(t, err, test.key)
			_, err = parse(string(s.Assumed()))
			require.NoError(t, err)
		})
	}
}

func TestLargeObjectCannotWork(t *testing.T) {
	_, err := Guess(table("id int!, payload oid, payload_type text"), "orders")
	assert.ErrorContains(t, err, "large object")
}

func TestPresetKeepsWhatDiffersFromIt(t *testing.T) {
	lab := func(generation string, statuses ...string) settings.TableMapping {
		described := table("id int!, body text, status text!, lease_until time, due_at time!, generation " + generation)
		described.column("status").Declared = statuses
		return mappingOf(t, described)
	}
	want := settings.PresetLab.Mapping()
	want.EventID, want.Key, want.Payload, want.NextAttemptAt = "id", "", "body", "due_at"
	assert.Equal(t, want, lab("int!", "READY", "INPROGRESS", "SENT"))
	assert.Equal(t, "relay_attempts", lab("int!", "READY", "INPROGRESS", "SENT", "FAILED").Attempts)
	assert.Equal(t, "relay_claim_token", lab("int!", "READY", "SENT").ClaimToken)
}

func TestListedValues(t *testing.T) {
	for condition, want := range map[string][]string{
		`((s)::text = ANY ((ARRAY['new'::character varying, 'it''s <'::character varying])::text[]))`: {"new", "it's <"},
		`("s'1" = ANY (ARRAY[0, 10]))`: {"0", "10"},
		`(s1 = ANY ('{A,B}'::text[]))`: {"A", "B"},
		`(s <> 'sent'::text)`:          nil,
		`(char_length(s) < 20)`:        nil,
	} {
		assert.Equal(t, want, listedValues(condition), condition)
	}
}

func FuzzNamesAndValuesStayText(f *testing.F) {
	for _, text := range []string{"no", "1e3", "~", "a: b # c", "a\nversion: 2", "a\rb\u0085c\u2028d\ufeff\u00a0\t\x7f", `"'\`, "{x}", "é😀"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if text == "" || len(text) > 50 || strings.ContainsRune(text, 0) || strings.ToValidUTF8(text, "") != text {
			return // PostgreSQL has no such name.
		}
		described := table("id int!, payload text, sent bool!, listener text!, other real", "1|x|false|x|1")
		described.Name, described.Columns[4].Name, described.Columns[3].Sample[0] = text, "other"+text, &text
		s, err := Guess(described, "orders")
		require.NoError(t, err)
		parsed, err := parse(s.YAML(Output{Statements: []string{text}, Problems: []string{text}}))
		require.NoError(t, err)
		assert.Equal(t, text, parsed.Table.Name)
		assert.Equal(t, []string{text}, parsed.Mapping.Filter.Values)
	})
}

func TestFlagsThatCouldLoseEventsAreAskedAbout(t *testing.T) {
	for name, table := range map[string]Table{
		"a new row may have NULL": table("id int!, payload text, processed int", "1|x|1"),
		"a third state":           table("id int!, payload text, processed int=0", "1|x|1", "2|x|2"),
	} {
		table.column("id").Rising = true
		s, err := Guess(table, "orders")
		require.NoError(t, err)
		require.Len(t, s.Open(), 1, name)
		assert.Equal(t, "mapping.statuses", s.Open()[0].Key, name)
	}
}

func TestStatusOfSomethingElseYieldsToTheFlag(t *testing.T) {
	m := mappingOf(t, table("id int!, payload text, status text!='created'::text, sent bool!=false", "1|x|completed|true", "2|x|completed|false"), "key")
	assert.Equal(t, []string{"", "sent"}, []string{m.Status, m.SentAt})
}

func TestTablePartitionedByItsMarkCannotWork(t *testing.T) {
	partitioned := table("id int!, payload text, published bool!=false")
	partitioned.UniqueKeys, partitioned.PartitionKeys = [][]string{{"id", "published"}}, []string{"published"}
	_, err := Guess(partitioned, "orders")
	require.ErrorContains(t, err, `partitioned by "published", which relays write`)
}

func TestDoubtsInTheSample(t *testing.T) {
	const base, column = "id int!, payload text, ", "mapping.columns."
	const dated, noted = base + "created_at time!, ", base + "key text, sent bool!, kafka_topic text, "
	for name, test := range map[string]struct {
		question string
		table    Table
	}{
		"two keys":            {column + "key", table(base+"sent bool!, partition_key text, key text", "1|x|true|a|b")},
		"an entity's id":      {column + "key", table(base+"sent bool!, parcel_id text", "1|x|true|a")},
		"a correlation id":    {"", table(base+"sent bool!, correlation_id text", "1|x|true|a")},
		"an empty best key":   {column + "key", table(base+"sent bool!, key text, aggregate_id text", "1|x|true|-|b")},
		"a settlement's id":   {column + "key", table(base+"sent bool!, settlement_id text", "1|x|true|a")},
		"any other name":      {column + "key", table(base+"status text!, sku text", "1|x|NEW|a", "2|x|SENT|b")},
		"a decimal":           {column + "key", table(base + "account numeric")},
		"empty keys":          {column + "key", table(base+"sent bool!, key text", "1|x|true|", "2|x|true|a")},
		"a rare empty key":    {"", table(base+"sent bool!, key text", append(slices.Repeat([]string{"1|x|true|a"}, 20), "2|x|true|")...)},
		"the topic as a type": {column + "topic", table(base+"sent bool!, event_type text", "1|x|true|orders")},
		"an unused topic":     {column + "topic", table(base+"sent bool!, topic text, kind text", "1|x|true|-|orders")},
		"topics that agree":   {"", table(base+"sent bool!, topic text, kind text", "1|x|true|orders|orders")},
		"a noted topic":       {column + "topic", table(noted+"kafka_offset int", "1|x|k|true|orders|7", "2|x|k|true|refunds|3")},
		"offset 0 by default": {column + "topic", table(noted+"offset_value int!=0", "1|x|k|true|orders|7", "2|x|k|true|refunds|3")},
		"another noted topic": {column + "topic", table(noted+"kafka_offset int", "1|x|k|true|refunds|3")},
		"a default topic":     {column + "topic", table(base+"key text, sent bool!, topic text='orders'::text, offset int", "1|x|k|true|refunds|3")},
		"one noted topic":     {"", table(noted+"kafka_offset int", "1|x|k|true|orders|7", "2|x|k|false|-|-")},
		"topics, no offset":   {"", table(base+"sent bool!, kafka_topic text", "1|x|true|orders", "2|x|true|refunds")},
		"a required topic":    {"", table(base+"key text, sent bool!, topic text!, kafka_offset int", "1|x|k|true|orders|7", "2|x|k|true|refunds|3")},
		"two payloads":        {column + "payload", table("id int!, body text, data text")},
		"two event ids":       {column + "eventID", table(base + "event_id uuid!, message_id uuid!")},
		"two headers":         {column + "headers", table(base + "properties json, attributes json")},
		"two topics":          {column + "topic", table(base + "topic text, target_topic text")},
		"two recipients":      {"mapping.filter", table(base+"sent bool!, queue text, handler text", "1|x|true|a|b")},
		"two statuses":        {column + "status", table(base+"status text!, send_state text!", "1|x|NEW|SENT", "2|x|DONE|NEW")},
		"two marks":           {column + "sentAt", table(dated+"dispatched_at time, sent_at time", "1|x|9|8|7", "2|x|9|8|-")},
		"marks that agree":    {column + "sentAt", table(dated+"published_at time, processed_at time", "1|x|9|8|7")},
		"a mark in every row": {column + "sentAt", table(dated+"published_at time, processed_at time", "1|x|9|8|7", "2|x|9|8|-")},
		"a status, two times": {column + "sentAt", table(dated+"status text!='NEW'::text, published_at time, processed_at time", "1|x|9|SENT|8|7")},
		"a late flag":         {column + "sentAt", table(dated+"sent bool!", "1|x|90000|false", "2|x|9|true")},
		"a late status":       {"mapping.statuses", table(dated+"status text!", "1|x|90000|NEW", "2|x|9|SENT")},
		"quoted headers":      {column + "headers", table(base+"sent bool!, headers json", `1|x|true|"{}"`)},
		"a long quoted value": {column + "payload", table(base+"sent bool!", `1|"[`+strings.Repeat("1,", maxValueLength)+"|true")},
		"keys that agree":     {"", table(base+"sent bool!, partition_key text, key text", "1|x|true|a|a")},
		"an empty second key": {"", table(base+"sent bool!, partition_key text, key text", "1|x|true|a|-")},
		"a better name":       {"", table(base+"sent bool!, aggregate_id text, key text", "1|x|true|a|b")},
		"a young table":       {"", table(dated+"sent_at time", "1|x|9|8", "2|x|9|-", "3|x|9|-", "4|x|9|-")},
		"an old failure":      {"", table(dated+"sent_at time, failed_at time", "1|x|90000|-|80000", "2|x|9|8|-")},
		"an ordinary string":  {"", table(base+"sent bool!", `1|"[urgent] call"|true`)},
	} {
		t.Run(name, func(t *testing.T) {
			if test.question == "" {
				mappingOf(t, test.table)
				return
			}
			s, err := Guess(test.table, "orders")
			require.NoError(t, err)
			require.Len(t, s.Open(), 1, s.YAML(Output{}))
			assert.Equal(t, test.question, s.Open()[0].Key)
			_, err = parse(s.YAML(Output{}))
			require.ErrorContains(t, err, test.question)
			_, err = parse(string(s.Assumed()))
			require.NoError(t, err)
		})
	}
}

func TestSpecKeepsRowsAndHintsAtRouting(t *testing.T) {
	s, err := Guess(table("id int!, payload text, retries int, channel text", "1|x|0|mail"), "orders")
	require.NoError(t, err)
	present := settings.Settings{Topic: "orders"}
	spec := s.Spec(present, Output{})
	assert.Contains(t, spec, "policy: Keep")
	assert.NotContains(t, spec, "policy: Delete")
	assert.Contains(t, spec, "If channel holds each row's own topic")
}

func TestTableOrderIsRaisedAndNeverDropped(t *testing.T) {
	present := settings.Ordering{Mode: settings.OrderTable, OnFailed: settings.Skip}
	s, err := Guess(table("id int!, payload text, retries int", "1|x|0"), "orders")
	require.NoError(t, err)
	assert.Contains(t, s.WithOrdering(settings.Ordering{}).YAML(Output{}), "# Do consumers rely on the order of different keys")
	kept, err := parse(string(s.WithOrdering(present).Assumed()))
	require.NoError(t, err)
	assert.Equal(t, present, kept.Ordering)

	s, err = Guess(table("id int!, payload text, key text, status text!", "1|x|a|SENT", "2|x|a|PENDING"), "orders")
	require.NoError(t, err)
	s = s.WithOrdering(present)
	assert.Contains(t, s.Spec(settings.Settings{}, Output{}), "ANSWER spec.ordering.mode: Table needs claims by shard")
	_, err = parse(s.YAML(Output{}))
	require.ErrorContains(t, err, "Table needs claims by shard")
	_, err = parse(string(s.Assumed()))
	require.NoError(t, err)
}
