package backup

import (
	"bytes"
	"context"
	"errors"
	"strings"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/backuptask"
	"github.com/scree-db/scree/storage/kvclient"
)

// IsGCTooEarly is exported for the tests that need a gateway. They are external tests because the gateway imports this package.
var IsGCTooEarly = isGCTooEarly

// BarrierID returns the ID of the GC barrier that log backups to location use.
func BarrierID(location objectstore.Store) string {
	return (&logWriter{LogOptions: &LogOptions{To: location}}).barrierID()
}

// Newest returns the pairs of the newest restorable state in location, and its timestamp.
func Newest(ctx context.Context, location objectstore.Store) (pairs []kvclient.Pair, ts uint64, err error) {
	return StateAt(ctx, location, 0)
}

// StateAt is Newest for the state at a timestamp.
func StateAt(ctx context.Context, location objectstore.Store, at uint64) (pairs []kvclient.Pair, ts uint64, err error) {
	c, err := Inspect(ctx, location)
	if err != nil {
		return nil, 0, err
	}
	s, err := c.Source(at)
	if err != nil {
		return nil, 0, err
	}
	pairs, _, err = s.visitAll(ctx)
	return pairs, s.At, err
}

// visitAll returns the pairs and global variables that a restore of s would write. The schema version is the last pair.
func (s *Source) visitAll(ctx context.Context) (pairs []kvclient.Pair, variables map[string]string, err error) {
	r, err := s.newReplay(ctx, nil)
	if err != nil {
		return nil, nil, err
	}
	whole := &wholeCluster{replay: r, check: func([]byte) error { return nil }}
	all, _, err := r.imports(ctx, whole, 1)
	for _, a := range all {
		a.job.Location = r.filesLocation()
		err = errors.Join(err, a.Import.Visit(ctx, a.job, func(_ *backuptask.Rule, key, val []byte) error {
			pairs = append(pairs, kvclient.Pair{Key: bytes.Clone(key), Value: bytes.Clone(val)})
			return nil
		}))
	}
	if whole.version.Key != nil {
		pairs = append(pairs, whole.version)
	}
	return pairs, s.variablesOf(r.history), errors.Join(err, r.close())
}

// IsDataFile reports whether name is a data file of a full backup or of a raw key copy.
func IsDataFile(name string) bool { return strings.HasSuffix(name, fileSuffix) }

// ResumeAsFormerOwner has a gateway that believes to own stored write the log and apply the retention. It returns both errors.
func ResumeAsFormerOwner(ctx context.Context, g *Gateway, stored *Schedule) (flushErr, retentionErr error) {
	o := (&Scheduler{Gateway: g, ID: "former"}).newOwner(stored)
	l, err := o.open(ctx)
	if err != nil {
		return err, err
	}
	l.timeline = makeTimeline(logKind, siteOf(nil), 1)
	o.barrier, l.segmentEnd, l.checkpoint = stored.LogEnd.To, stored.endMarker().start(), stored.LogEnd.To
	if l.visible, err = catalog.VisibleAt(ctx, catalog.FromClient(g.Client), l.checkpoint); err != nil {
		return err, err
	}
	_, retentionErr = o.maintain(ctx, l)
	return o.flush(ctx, l), retentionErr
}

// SetProgress replaces the progress in the record of a schedule.
func SetProgress(ctx context.Context, g *Gateway, name string, p Progress) error {
	_, err := g.modifySchedule(ctx, name, func(_ *kvclient.Txn, stored *Schedule) (*Schedule, error) {
		next := *stored
		next.Progress = p
		return &next, nil
	})
	return err
}
