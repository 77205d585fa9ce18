package backup

import (
	"context"
	"errors"
	"io/fs"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
)

// A running writer watches the end marker for other writers. Locations have no conditional writes in general, so two can pass the
// check together. Their links then have different names, a reader follows only the newer one, and the other writer stops at a later
// check.

// checkEnd returns errOtherHistory if another cluster has continued the log beyond the checkpoint. It returns the end marker if a
// writer of this cluster has done so, and otherwise zero.
func (l *logWriter) checkEnd(ctx context.Context) (ahead endMarker, _ error) {
	marker, err := readEndMarker(ctx, l.To)
	if marker == l.marker && (err == nil || errors.Is(err, fs.ErrNotExist)) {
		return endMarker{}, nil
	}
	if marker.To > l.checkpoint {
		if has, err := l.guard.has(ctx, marker.end()); err != nil || has {
			return marker, err
		}
	}
	c, err := inspect(ctx, l.To, func(name string) bool { // the marker is foreign, stale, missing or unreadable
		_, isSegment := parseSegment(name)
		_, isNotice := parseNotice(name)
		return isSegment || isNotice
	})
	if err != nil || c.end().ts <= l.checkpoint {
		return endMarker{}, err
	}
	return endMarker{}, l.guard.enforce(ctx, c)
}

// catchUp calls checkEnd, and moves the checkpoint to the end of what another writer of this cluster has added.
func (l *logWriter) catchUp(ctx context.Context) error {
	ahead, err := l.checkEnd(ctx)
	if err != nil || ahead.Timeline == "" || ahead.historyID != l.historyID {
		return err
	}
	visible, err := catalog.VisibleAt(ctx, catalog.FromClient(l.c), ahead.To)
	if err != nil {
		return err
	}
	l.marker, l.segmentEnd, l.checkpoint, l.visible, l.variables = ahead, ahead.start(), ahead.To, visible, nil
	return nil
}

// prepareToPublish must succeed between reading the changes of a link and publishing it.
func (l *logWriter) prepareToPublish(ctx context.Context, next link) error {
	if _, err := l.checkEnd(ctx); err != nil {
		return err
	}
	if err := l.announce(ctx, next.end()); err != nil || next.Timeline == "" {
		return err
	}
	_, err := l.guard.ledger.record(ctx, next.end())
	return err
}

func (l *logWriter) writeMarker(ctx context.Context, end link) error {
	marker := endMarker{end, l.historyID}
	err := writeEndMarker(ctx, l.To, marker)
	if err == nil {
		l.marker = marker
	}
	return err
}
