package cmd

import (
	"cmp"
	"fmt"
	"io"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"

	"github.com/relayfleet/relayfleet/relay"
	"github.com/relayfleet/relayfleet/relay/compare"
)

// maxCompareLimit is the largest --limit. It bounds memory use, because the records of one
// partition and their rows are held at once.
const maxCompareLimit = 10_000

// compareMemory is the garbage collector's target, since the command may share a relay's container.
const compareMemory = 140 << 20

// enoughKeys is the number of keys from which no partitioner fits by chance.
const enoughKeys = 20

func newCompare() *cobra.Command {
	source := settingsFlags{publishes: true}
	var options compare.Options
	var output, manifest string
	c := &cobra.Command{
		Use:   "compare --config FILE",
		Short: "Compares a topic's newest records with what relays would send",
		Long: `Compares a topic's newest records with what relays would send.

Run this before relays replace another publisher, such as Debezium. It finds the row behind each
record by its id header or its content, encodes it as a relay would, and shows the differences. If
another encoding would match, it tells you which. It also says which kafka.partitioner leaves the
keys in their partitions, even if the rows are gone.

It changes nothing and joins no consumer group. The exit status is 1 if a record differs or is
missing, if another partitioner is needed, or if no record of a topic could be compared with its
row. The last line says "no difference" only after a complete check, and otherwise what is left for
you to judge.`,
		Example: `  relayfleet compare --config relay.yaml --uri-file owner-uri`,
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if output != "text" && output != "json" {
				return fmt.Errorf("--output %q is neither text nor json", output)
			}
			if options.Limit < 1 || options.Limit > maxCompareLimit {
				return fmt.Errorf("--limit must be between 1 and %d", maxCompareLimit)
			}
			if c.Flags().Changed("manifest") {
				text, err := readText(manifest, c.InOrStdin())
				if err != nil {
					return fmt.Errorf("--manifest: %w (in a pod, use kubectl exec -i and --manifest - < FILE)", err)
				}
				source.manifest = text
			}
			debug.SetMemoryLimit(min(compareMemory, debug.SetMemoryLimit(-1)))
			s, err := source.load()
			if err != nil {
				return err
			}
			report, err := relay.Compare(c.Context(), s, options)
			if err != nil {
				return withMissingTable(err, s.Table)
			}
			return cmp.Or(writeComparison(c.OutOrStdout(), output, report), report.Err())
		},
	}
	source.add(c)
	c.Flags().StringVar(&source.uriFile, "uri-file", "",
		"a file with the connection URI of a role that may read the table, instead of --database-url")
	c.Flags().StringVar(&manifest, "manifest", "",
		"a file with an OutboxRelay that replaces all settings but the connections, or - for standard input")
	c.Flags().StringSliceVar(&options.Topics, "for-topic", nil,
		"the topics to read (default: every topic that the settings or the rows name)")
	c.Flags().IntVar(&options.Limit, "limit", 100, "the number of newest records to read from each partition")
	c.Flags().BoolVar(&options.ShowsPayloads, "payload", false, "show the values and headers that differ")
	c.Flags().StringVarP(&output, "output", "o", "text", "the output format: text or json")
	return c
}

func writeComparison(w io.Writer, format string, r compare.Report) error {
	if format == "json" {
		return writeEscapedJSON(w, r)
	}
	var text strings.Builder
	line := func(format string, args ...any) { text.WriteString(printable(fmt.Sprintf(format, args...)) + "\n") }
	for _, t := range r.Topics {
		line("%s: %s", t.Name, summarizeTopic(t))
		if t.Partitioning != nil {
			line("  partitioner: %s", summarizePartitioning(t.Partitioning, t.Compared > 0))
		}
		if len(t.AddedHeaders) > 0 {
			line("  relays would add the headers %s", strings.Join(t.AddedHeaders, ", "))
		}
		if t.MayBeCompacted {
			line("  the topic may be compacted, so it was not searched for missing rows")
		}
		if t.WithoutMark {
			line("  no row is marked as published, so the topic was not searched for missing rows")
		}
		if t.Sample != nil {
			line("  a record without a row cannot be checked, so judge for yourself whether these two events have the same form:")
			line("    in topic:    %s", t.Sample.InTopic)
			line("    from relay:  %s", t.Sample.FromRelay)
		}
		for _, d := range t.Differences {
			line("  %s differs in %d: %s", strings.TrimSpace(string(d.Part)+" "+d.Header), d.Records, d.Detail)
			if d.WouldMatch != "" {
				line("    would match: %s", d.WouldMatch)
			}
			if d.Example.Offset < 0 {
				line("    example:     id %s", d.Example.ID)
				continue
			}
			line("    example:     id %s, partition %d, offset %d", d.Example.ID, d.Example.Partition, d.Example.Offset)
			if d.Part != compare.PartEvent {
				line("    in topic:    %s", d.Example.InTopic)
				line("    from relay:  %s", d.Example.FromRelay)
			}
		}
	}
	for _, warning := range r.Warnings {
		line("%s", warning)
	}
	switch {
	case !r.Complete && r.Err() == nil:
		line("the check is incomplete: %s, but judge for yourself %s",
			counted(r.Compared, "compared record matches", "compared records match"), r.LeftToJudge())
	case !r.Complete:
		line("the check is incomplete, so also judge for yourself %s", r.LeftToJudge())
	case r.Err() == nil:
		line("no difference in %s", counted(r.Compared, "compared record", "compared records"))
	}
	_, err := io.WriteString(w, text.String())
	return err
}

func summarizePartitioning(p *compare.Partitioning, areKeysCompared bool) string {
	var counts []string
	for _, fit := range p.Fits {
		counts = append(counts, fmt.Sprintf("%s %d", fit.Partitioner, fit.Keys))
	}
	var verdict string
	switch fitting := p.Fitting(); {
	case p.KeysDiffer:
		return "unknown, because relays would not send the same keys"
	case len(fitting) == 0:
		verdict = "none fits all keys, so some would move"
	case len(fitting) > 1 || p.Keys < enoughKeys:
		verdict = "too few keys to be sure"
	case p.WouldMatch != "":
		verdict = fmt.Sprintf("%s fits, but relays would use %s", fitting[0], p.Configured)
	case !areKeysCompared:
		verdict = fmt.Sprintf("%s fits, and relays would use it, provided that they send the same keys", p.Configured)
	default:
		verdict = fmt.Sprintf("%s fits, and relays would use it", p.Configured)
	}
	return fmt.Sprintf("%s (keys that stay, of %d: %s)", verdict, p.Keys, strings.Join(counts, ", "))
}

func summarizeTopic(t compare.Topic) string {
	summary := fmt.Sprintf("%d compared, %d different", t.Compared, t.Different)
	switch {
	case t.Problem != "":
		return t.Problem
	case t.Records == 0:
		return "nothing compared, because the topic has no records"
	case t.Compared == 0:
		summary = "nothing compared"
	}
	if t.SameDocument > 0 {
		summary += fmt.Sprintf(", %d of them only in how the same JSON document is written", t.SameDocument)
	}
	if t.ByContent > 0 {
		summary += fmt.Sprintf("; %d matched by content", t.ByContent)
	}
	if t.WithoutRow > 0 {
		summary += fmt.Sprintf("; %d without a row", t.WithoutRow)
	}
	if t.WithoutID > 0 && t.ByContent > 0 {
		summary += fmt.Sprintf("; %d without a single matching row", t.WithoutID)
	} else if t.WithoutID > 0 {
		summary += fmt.Sprintf("; %d without an id header", t.WithoutID)
	}
	return summary
}
