package backup

import (
	"context"
	"strings"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/storage/kvclient"
)

// IsGone is for tests that need a gateway, which imports this package.
var IsGone = isGone

// BarrierID is that of the logs of a place.
func BarrierID(place objectstore.Store) string {
	return (&log{LogOptions: &LogOptions{To: place}}).barrierID()
}

// Newest hands the pairs of a place's newest state to use, with its timestamp.
func Newest(ctx context.Context, place objectstore.Store, use func(pairs kvclient.Iterator, ts uint64)) error {
	c, err := Inspect(ctx, place)
	if err != nil {
		return err
	}
	s, err := c.Source(0)
	if err != nil {
		return err
	}
	h, err := s.readHistory(ctx, nil)
	if err != nil {
		return err
	}
	use(s.pairs(ctx, h, nil), s.At)
	return h.close()
}

// IsPairs reports whether an object has pairs of a full backup, or raw keys.
func IsPairs(name string) bool { return strings.HasSuffix(name, fileSuffix) }
