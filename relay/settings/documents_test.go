package settings

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDocumentsTogetherAreTheirFileWithoutSeparators(t *testing.T) {
	file, size := strings.Repeat("---\nkind: ConfigMap\n", 1000), 0
	for _, d := range SplitDocuments([]byte(file)) {
		size += len(d.Text)
	}
	require.Equal(t, len(file)-1000*len("---"), size)
}

func TestReadFileStopsAtTheLimit(t *testing.T) {
	data, err := ReadFile("-", strings.NewReader(strings.Repeat("#", maxFileBytes)))
	require.NoError(t, err)
	require.Len(t, data, maxFileBytes)

	input := strings.NewReader(strings.Repeat("#", maxFileBytes+100))
	_, err = ReadFile("-", input)
	require.EqualError(t, err, "the file is larger than the limit of 16 MiB")
	require.Equal(t, 99, input.Len())
}

func TestOnlyJoinedObjectsOfOurKindsAreRefused(t *testing.T) {
	const list = "kind: List\nitems:\n- kind: OutboxRelay\n- kind: Secret\n"
	for _, text := range []string{
		"kind: OutboxRelay\nspec: {}\nkind: ConfigMap\n",
		"kind: ConfigMap\nkind: OutboxRelay\n",
		"kind: OutboxRelay\nkind: OutboxRelay\n",
		"  'kind': \"OutboxReplay\"\n  kind: Secret\n",
		"<<: {a: b}\nkind: OutboxRelay\nkind: Secret\n",
		list + "kind: List\nitems: []\n",
	} {
		require.Regexp(t, "line 7 .* --- missing", Document{7, []byte(text)}.CheckOneObject(), text)
	}
	for _, text := range []string{
		list,
		`{"kind": "List", "items": [{"kind": "OutboxRelay"}, {"kind": "Secret"}]}`,
		"---\n# Source: shop/templates/fleet.yaml\n# kind: Secret\nkind: OutboxRelay\n",
		"kind: OutboxRelay\nmetadata: {labels: {kind: a}, ownerReferences: [{kind: Shop}]}\n",
		"<<: {kind: Secret}\nkind: OutboxRelay\n",
		"kind: OutboxRelay\n<<: [{kind: Secret}, {kind: Service}]\n",
		"kind: List\nitems:\n- &a {kind: OutboxRelay}\n- {<<: *a, kind: OutboxRelay}\n",
		"kind: ConfigMap\ndata:\n  a: |\n    kind: OutboxRelay\n    kind: Secret\n  b: \"c\nkind: OutboxRelay\"\n",
		"kind: ScaledObject\nkind: ScaledObject\nspec: {scaleTargetRef: {kind: OutboxRelay}}\n",
		"kind: [OutboxRelay]\nkind: {a: b}\n[c]: d\n",
	} {
		require.NoError(t, Document{1, []byte(text)}.CheckOneObject(), text)
	}
}
