package schema

import (
	"context"
	"fmt"
	"slices"

	"github.com/relayfleet/relayfleet/relay/outbox/rows"
)

// checkKeyLength advises to replace indexes on the key itself, in two findings: Apply builds
// the new ones, and the user drops the old ones when no relay of an older version needs them.
func (e *examination) checkKeyLength(ctx context.Context, inUse bool) error {
	limiting, err := e.limitingIndexes(ctx)
	if err != nil || len(limiting) == 0 {
		return err
	}
	f := Finding{
		Code: IndexLimitsKeys, Severity: Warning, Slots: []string{"key"},
		Message: "indexes on the key itself reject the application's INSERT of a key beyond about 2,700 bytes: " + list(limiting),
	}
	if inUse {
		build := f
		build.Advice, build.creates = "first build indexes on a hash of the key; writers go on meanwhile, and relays switch by themselves", true
		if build.Statements, err = e.createHashIndexes(ctx); err != nil {
			return err
		}
		e.find(build)
	}
	f.Advice = "drop them once the indexes on the hash are built and all relays run this version"
	for _, name := range limiting {
		if !e.relation.IsPartition { // There they may be parts of the root's indexes.
			f.Statements = append(f.Statements, e.drop(name))
		}
	}
	e.find(f)
	return nil
}

// limitingIndexes are looked for whatever the ordering is: an unused index rejects rows too.
func (e *examination) limitingIndexes(ctx context.Context) (names []string, err error) {
	key := e.layout.Shape[e.mapping.Key]
	if !rows.MayOverflowIndex(key) || key.Virtual != "" {
		return nil, nil
	}
	if !slices.ContainsFunc(e.indexes, func(i index) bool { return slices.Contains(i.Columns, e.mapping.Key) }) {
		return nil, nil
	}
	store := e.store()
	store.Order = rows.Order{ByKey: true, Halt: true}
	for _, w := range store.KeyIndexes(rows.Layout{Shape: e.layout.Shape, PlainKeys: true}) {
		name, err := e.serving(ctx, w)
		if err != nil {
			return nil, err
		}
		if name != "" {
			names = append(names, name)
		}
	}
	return names, nil
}

func (e *examination) createHashIndexes(ctx context.Context) (statements []string, err error) {
	missing, err := e.missing(ctx, e.store().KeyIndexes(rows.Layout{Shape: e.layout.Shape}))
	if err != nil {
		return nil, err
	}
	for _, w := range missing {
		more, err := e.create(ctx, w)
		if err != nil {
			return nil, err
		}
		statements = append(statements, more...)
	}
	return statements, nil
}

func (e *examination) checkVirtualKey(context.Context) error {
	if e.use.Order.ByKey && e.layout.Shape[e.mapping.Key].Virtual != "" {
		e.find(Finding{
			Code: VirtualKey, Severity: Warning, Slots: []string{"key"},
			Message: fmt.Sprintf("the key %s is a virtual column: each claim computes it several times per row, and the indexes are on its expression", quoted(e.mapping.Key)),
			Advice:  "prefer a STORED column; after a change of the expression, drop the indexes by key and run schema apply",
		})
	}
	return nil
}
