//go:build verify

package fleets

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

// auditEvent is a line of the API server's audit log.
type auditEvent struct {
	Verb      string `json:"verb"`
	ObjectRef struct {
		Resource    string `json:"resource"`
		Subresource string `json:"subresource"`
		Name        string `json:"name"`
	} `json:"objectRef"`
}

func (c *cluster) auditOffset(t *testing.T) int64 {
	t.Helper()
	info, err := os.Stat(c.audit)
	require.NoError(t, err)
	return info.Size()
}

// writes counts the manager's writes after a log offset: status writes by name, others by verb and
// kind.
func (c *cluster) writes(t *testing.T, since int64) (status, others map[string]int) {
	t.Helper()
	log, err := os.Open(c.audit)
	require.NoError(t, err)
	defer log.Close()
	_, err = log.Seek(since, io.SeekStart)
	require.NoError(t, err)
	status, others = map[string]int{}, map[string]int{}
	text, err := io.ReadAll(log)
	require.NoError(t, err)
	complete := text[:bytes.LastIndexByte(text, '\n')+1] // The server may be writing the last line.
	for encoded := range bytes.Lines(complete) {
		var line auditEvent
		require.NoError(t, json.Unmarshal(encoded, &line))
		if line.ObjectRef.Resource == "outboxrelays" {
			status[line.ObjectRef.Name]++
		} else {
			others[line.Verb+" "+line.ObjectRef.Resource]++
		}
	}
	return status, others
}
