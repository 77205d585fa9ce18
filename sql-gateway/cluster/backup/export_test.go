package backup

import (
	"context"
	"strings"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/storage/kvclient"
)

// IsGCTooEarly is exported for the tests that need a gateway. They are external tests because the gateway imports this package.
var IsGCTooEarly = isGCTooEarly

// BarrierID returns the ID of the GC barrier that log backups to location use.
func BarrierID(location objectstore.Store) string {
	return (&logWriter{LogOptions: &LogOptions{To: location}}).barrierID()
}

// Newest calls use with the pairs of the newest restorable state in location, and with its timestamp.
func Newest(ctx context.Context, location objectstore.Store, use func(pairs kvclient.Iterator, ts uint64)) error {
	c, err := Inspect(ctx, location)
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

// IsDataFile reports whether name is a data file of a full backup or of a raw key copy.
func IsDataFile(name string) bool { return strings.HasSuffix(name, fileSuffix) }
