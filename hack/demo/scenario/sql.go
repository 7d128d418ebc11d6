package play

import (
	"bytes"
	"context"
	"fmt"
	"io"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
)

// SQL runs statements in the database of a play that has ended, whose outbox is
// the table outbox, and writes what they return on w, a row a line.
func SQL(ctx context.Context, w io.Writer, statements string) error {
	conn, err := stage.Connect(ctx, databaseName)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	results, err := conn.PgConn().Exec(ctx, "SET search_path = "+table.Schema+"; "+statements).ReadAll()
	if err != nil {
		return fmt.Errorf("run the statements: %w", err)
	}
	for _, result := range results[1:] {
		for _, row := range result.Rows {
			fmt.Fprintf(w, "%s\n", bytes.Join(row, []byte(" | ")))
		}
		fmt.Fprintln(w, result.CommandTag)
	}
	return nil
}
