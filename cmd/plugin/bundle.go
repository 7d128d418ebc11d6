package plugin

import (
	"archive/tar"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"
)

func newBundle(connect connector, version string) *cobra.Command {
	var path string
	c := &cobra.Command{
		Use:   "bundle NAME",
		Short: "Writes a support archive for a fleet",
		Long: `Writes a support archive for a fleet.

The archive holds the OutboxRelay, the objects that belong to it, Kubernetes events, replays and
logs. It leaves out Secrets, payloads and event keys, but includes the names of your hosts, tables
and topics, so read it before you share it.`,
		Example: `  kubectl relayfleet bundle orders -n shop --file orders.tar.gz`,
		Args:    needsFleetName,
		RunE: func(c *cobra.Command, args []string) error {
			cluster, key, err := connect.toFleet(args[0])
			if err != nil {
				return err
			}
			relay, err := cluster.Get(c.Context(), key)
			if err != nil {
				return err
			}
			folder := fmt.Sprintf("relayfleet-%s-%s-%s", relay.Namespace, relay.Name, time.Now().UTC().Format("20060102T150405Z"))
			path = cmp.Or(path, folder+".tar.gz")
			b := &bundle{cluster: cluster, relay: relay, version: version}
			if err := b.save(c.Context(), path, folder); err != nil {
				return err
			}
			fmt.Fprintf(c.OutOrStdout(), "Wrote %s. It names your hosts, tables and topics: read it before you share it.\n",
				printable(path))
			if len(b.missing) > 0 {
				fmt.Fprintf(c.OutOrStdout(), "Some parts could not be read; %s in the archive says why.\n", bundleMissingFile)
			}
			return nil
		},
	}
	c.Flags().StringVar(&path, "file", "", "the archive to create (default: relayfleet-NAMESPACE-NAME-TIME.tar.gz)")
	return c
}

// save collects the files and writes them to a new archive, which it removes after a failure.
func (b *bundle) save(ctx context.Context, path, folder string) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600) //nolint:gosec // The user names the file.
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s exists already: remove it, or choose another --file", path)
	}
	if err != nil {
		return fmt.Errorf("create the archive: %w", err)
	}
	b.collect(ctx)
	if err := errors.Join(ctx.Err(), writeBundleArchive(file, folder, b.files), file.Close()); err != nil {
		return errors.Join(fmt.Errorf("write the archive: %w", err), os.Remove(path))
	}
	return nil
}

func writeBundleArchive(w io.Writer, folder string, files map[string][]byte) error {
	compressed := gzip.NewWriter(w)
	archive := tar.NewWriter(compressed)
	now := time.Now().Truncate(time.Second)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		header := &tar.Header{Name: folder + "/" + name, Mode: 0o600, Size: int64(len(files[name])), ModTime: now}
		if err := archive.WriteHeader(header); err != nil {
			return err
		}
		if _, err := archive.Write(files[name]); err != nil {
			return err
		}
	}
	return errors.Join(archive.Close(), compressed.Close())
}
