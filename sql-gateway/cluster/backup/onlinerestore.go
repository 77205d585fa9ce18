package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/backuptask"
	"github.com/scree-db/scree/storage/kvclient"
)

// notIngested returns the keys that running gateways use, in ascending order.
func notIngested() []kvclient.KeyRange {
	return []kvclient.KeyRange{catalog.MetaRange(), catalog.TemporaryRows()}
}

// runOnline restores s into an empty cluster whose gateways may be running. Package catalog describes the steps.
func (o *clusterRestore) runOnline(ctx context.Context, s *Source) (err error) {
	if err := o.checkEmpty(ctx, s); err != nil {
		return err
	}
	r, err := s.replayInto(ctx, o.c, o.Spill)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.close()) }()
	all, starts, err := r.imports(ctx, runningCluster{&wholeCluster{replay: r, check: o.raw.checkClientKey}}, 0)
	if err != nil {
		return err
	}
	schema, err := o.readSchema(ctx, r, all)
	if err != nil {
		return err
	}
	if err := o.beginOnline(ctx, s); err != nil {
		return err
	}
	for _, a := range all {
		a.Import.TS = o.marker.TS
	}
	d := &dispatcher{Dispatch: o.Dispatch, c: o.c, location: r.filesLocation(), progress: o.raw.totals.add}
	if err := d.importAll(ctx, all, starts); err != nil {
		return err
	}
	if err := o.raw.write(ctx); err != nil {
		return err
	}
	// The variables precede the schema, because the restore cannot be repeated after that.
	if err := coordination.EndRestore(ctx, o.etcd, s.variablesOf(r.history)); err != nil {
		return err
	}
	return catalog.FinishOnlineRestore(ctx, catalog.FromClient(o.c), o.marker, schema)
}

// checkEmpty returns an error unless the cluster is empty, or has only what an earlier attempt to restore s has written.
func (o *clusterRestore) checkEmpty(ctx context.Context, s *Source) error {
	if o.marker != nil {
		return checkSameRestore(o.marker, s)
	}
	if err := catalog.CheckEmpty(ctx, catalog.FromClient(o.c)); err != nil {
		return err
	}
	now, err := o.c.TS(ctx)
	if err != nil {
		return err
	}
	found := func(_, _ []byte) error {
		return errors.New("the cluster has rows or keys of TiKV clients: restore into a new one")
	}
	for _, keys := range kvutil.Subtract(txnRanges(o.raw.api), notIngested()) {
		if err := kvutil.Each(o.c.Snapshot(now).Scan(ctx, keys, false), found); err != nil {
			return err
		}
	}
	for _, family := range familiesOf(o.raw.api) {
		raw := o.c.Raw(kvclient.RawOptions{API: o.raw.api, ColumnFamily: family, AllKeyspaces: true})
		if err := kvutil.Each(raw.Export(ctx, kvclient.KeyRange{}), found); err != nil {
			return err
		}
	}
	return nil
}

// readSchema returns the meta records that the imports omit. all has one import for each data file of r.
func (o *clusterRestore) readSchema(ctx context.Context, r *replay, all []*assignment) (*catalog.Backup, error) {
	keys := catalog.MetaRange()
	job := backuptask.Job{Location: r.filesLocation(), Rule: func(key, _ []byte) (backuptask.Rule, error) {
		switch {
		case bytes.Compare(key, keys.Start) < 0:
			return backuptask.Rule{End: keys.Start, Skip: true}, nil
		case bytes.Compare(key, keys.End) < 0:
			return backuptask.Rule{End: keys.End}, nil
		}
		return backuptask.Rule{Skip: true}, nil
	}}
	var meta []kvclient.Pair
	for i, a := range all {
		if !overlaps(r.rangeOf(i), keys) {
			continue
		}
		job.Changes = a.job.Changes
		err := a.Import.Visit(ctx, job, func(_ *backuptask.Rule, key, val []byte) error {
			meta = append(meta, kvclient.Pair{Key: bytes.Clone(key), Value: bytes.Clone(val)})
			o.raw.totals.add(1, int64(len(key)+len(val)))
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	schema, err := catalog.ReadBackup(ctx, meta)
	if err != nil {
		return nil, fmt.Errorf("read the schema of the backup: %w", err)
	}
	return schema, nil
}

// beginOnline stores the marker, unless an earlier attempt has done so.
func (o *clusterRestore) beginOnline(ctx context.Context, s *Source) error {
	if o.marker != nil {
		return nil
	}
	now, err := timestampAfter(ctx, o.c, s)
	if err != nil {
		return err
	}
	o.marker = &coordination.Restore{ClusterID: s.ClusterID, Backup: s.At, Position: s.identity(), TS: now}
	return catalog.BeginOnlineRestore(ctx, catalog.FromClient(o.c), o.marker)
}

// runningCluster is the selection of all pairs except those in notIngested.
type runningCluster struct{ *wholeCluster }

func (w runningCluster) rule(key, val []byte) (backuptask.Rule, error) {
	for _, skipped := range notIngested() {
		if bytes.Compare(key, skipped.End) >= 0 {
			continue
		}
		if bytes.Compare(key, skipped.Start) >= 0 {
			return backuptask.Rule{End: skipped.End, Skip: true}, nil
		}
		rule, err := w.wholeCluster.rule(key, val)
		if len(rule.End) == 0 || bytes.Compare(rule.End, skipped.Start) > 0 {
			rule.End = skipped.Start
		}
		return rule, err
	}
	return w.wholeCluster.rule(key, val)
}
