package scenario

import (
	"bytes"
	"context"
	"fmt"
	"io"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
)

// SQL runs statements in a run's database and schema, and prints one line per row.
func SQL(ctx context.Context, setup Setup, w io.Writer, statements string) error {
	conn, err := stack.Connect(ctx, setup.Name)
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
