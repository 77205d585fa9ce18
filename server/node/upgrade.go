package node

import (
	"time"

	"github.com/scree-db/scree/storage/kvclient"
)

// upgradePoll is how often a store checks whether all stores have been upgraded.
const upgradePoll = 10 * time.Second

// awaitUpgrade waits until all stores run a release that supports SST ingestion and long write records, which were introduced
// together. After that, large writes are replicated as SSTables, and rows of ordinary length are stored inline in their write
// records.
func (s *Store) awaitUpgrade() {
	for {
		stores, err := s.opts.PD.Stores(s.ctx)
		if err == nil && kvclient.KnowIngestion(stores) {
			s.upgraded.Store(true)
			return
		}
		select {
		case <-s.ctx.Done():
			return
		case <-time.After(upgradePoll):
		}
	}
}
