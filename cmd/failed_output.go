package cmd

import (
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

func writeJSON(w io.Writer, found []sqlstore.FailedRow) error {
	type event struct {
		ID       string     `json:"id"`
		Event    *string    `json:"event,omitempty"`
		Topic    *string    `json:"topic,omitempty"`
		Key      *string    `json:"key,omitempty"`
		Attempts int64      `json:"attempts"`
		Created  *time.Time `json:"createdAt,omitempty"`
		Failed   *time.Time `json:"failedAt,omitempty"`
		Error    *string    `json:"error,omitempty"`
		Size     *int64     `json:"payloadBytes,omitempty"`
		Blocked  *int64     `json:"blocked,omitempty"`
	}
	all := make([]event, 0, len(found))
	for _, row := range found {
		all = append(all, event{
			ID:       row.ID,
			Event:    row.Event,
			Topic:    row.Topic,
			Key:      row.EventKey,
			Attempts: row.Attempts,
			Created:  row.CreatedAt,
			Failed:   row.FailedAt,
			Error:    row.Error,
			Size:     row.Size,
			Blocked:  row.Blocked,
		})
	}
	return writeEscapedJSON(w, all)
}

func writeList(w io.Writer, found []sqlstore.FailedRow) error {
	if len(found) == 0 {
		_, err := fmt.Fprintln(w, "no FAILED event found")
		return err
	}
	table := tabwriter.NewWriter(w, 0, 0, 3, ' ', 0)
	fmt.Fprintln(table, "ID\tEVENT\tKEY\tATTEMPTS\tFAILED\tBLOCKS\tERROR")
	for _, row := range found {
		fmt.Fprintf(table, "%s\t%s\t%s\t%d\t%s\t%s\t%s\n",
			printable(row.ID), formatText(row.Event), formatText(row.EventKey), row.Attempts,
			formatTime(row.FailedAt), formatBlocked(row.Blocked), formatText(row.Error))
	}
	return table.Flush()
}

func writeOne(w io.Writer, row sqlstore.FailedRow, payload bool) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, line := range [][2]string{
		{"id", printable(row.ID)},
		{"event", formatText(row.Event)},
		{"topic", formatText(row.Topic)},
		{"key", formatText(row.EventKey)},
		{"attempts", fmt.Sprint(row.Attempts)},
		{"created", formatTime(row.CreatedAt)},
		{"failed", formatTime(row.FailedAt)},
		{"error", formatText(row.Error)},
		{"blocks", formatBlocked(row.Blocked) + " later events"},
	} {
		fmt.Fprintf(table, "%s:\t%s\n", line[0], line[1])
	}
	if row.Size != nil {
		fmt.Fprintf(table, "payload:\t%s\n", counted(*row.Size, "byte", "bytes"))
	}
	if payload {
		fmt.Fprintf(table, "headers:\t%s\n", formatText(row.Headers))
	}
	err := table.Flush()
	if payload {
		_, problem := fmt.Fprintf(w, "\n%s\n", formatPayload(row))
		err = errors.Join(err, problem)
	}
	return err
}

// formatPayload returns text unchanged and binary data in base64.
func formatPayload(row sqlstore.FailedRow) string {
	isBinary := func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }
	switch payload := row.Payload; {
	case payload == nil && row.Size != nil:
		return "(the payload cannot be read)"
	case payload == nil: // The size is unknown too, so NULL and a failed read look the same.
		return "(the payload is NULL, or cannot be read)"
	case utf8.Valid(payload) && !strings.ContainsFunc(string(payload), isBinary):
		return string(payload)
	}
	return base64.StdEncoding.EncodeToString(row.Payload)
}

func formatBlocked(count *int64) string {
	switch {
	case count == nil:
		return "-"
	case *count >= sqlstore.BacklogCap:
		return fmt.Sprint(*count, "+")
	}
	return fmt.Sprint(*count)
}

func formatTime(t *time.Time) string {
	if t == nil {
		return "-"
	}
	return t.UTC().Format(time.RFC3339)
}

func formatText(s *string) string {
	if s == nil {
		return "-"
	}
	return printable(*s)
}
