package settings

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestProblemsListsEachKeyOfAnError(t *testing.T) {
	const valid = "version: 2\ntable: {schema: a, name: b}\ntopic: c\ndatabase: {uriFile: /d}\nkafka: {bootstrapServers: ['e:1']}\n"
	for added, want := range map[string][]string{
		"": nil,
		"leaseDurationSeconds: 1\nbatchSize: -1\n": {"leaseDurationSeconds", "batchSize"},
		"batchSize: many\n":                        {"batchSize"},
		"batchSize: [\n":                           nil,
	} {
		_, err := Parse([]byte(valid + added))
		require.Equal(t, added == "", err == nil, added)
		var paths []string
		for _, problem := range Problems(err) {
			require.ErrorContains(t, err, problem.Error())
			paths = append(paths, problem.Path)
		}
		require.Equal(t, want, paths, added)
	}
}
