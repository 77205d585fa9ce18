package catalog

import (
	"container/list"
	"context"
	"fmt"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/statistics"
)

// histogramCache holds the histograms and samples of the most recently used tables. statsCache.mu guards it.
type histogramCache struct {
	limit, size int64 // in bytes
	byTable     map[int64]*list.Element
	queue       list.List // of cachedHistograms, least recently used first
}

type cachedHistograms struct {
	table, size int64
	values      *statistics.Table
}

// minHistogramBytes is the least size of the cache.
const minHistogramBytes = 64 << 20

func newHistogramCache(limit int64) *histogramCache {
	return &histogramCache{limit: limit, byTable: make(map[int64]*list.Element)}
}

// get returns nil if the table is not cached.
func (c *histogramCache) get(table int64) *statistics.Table {
	e := c.byTable[table]
	if e == nil {
		return nil
	}
	c.queue.MoveToBack(e)
	return e.Value.(cachedHistograms).values
}

// put adds or replaces a table, and evicts others that no longer fit.
func (c *histogramCache) put(table int64, values *statistics.Table) {
	c.remove(table)
	entry := cachedHistograms{table, values.Size(), values}
	c.byTable[table] = c.queue.PushBack(entry)
	c.size += entry.size
	for c.size > c.limit && c.queue.Len() > 1 {
		c.remove(c.queue.Front().Value.(cachedHistograms).table)
	}
}

func (c *histogramCache) remove(table int64) {
	if e := c.byTable[table]; e != nil {
		c.size -= c.queue.Remove(e).(cachedHistograms).size
		delete(c.byTable, table)
	}
}

// histogramWait bounds how long a statement waits for evicted histograms.
const histogramWait = 2 * time.Second

// LoadHistograms reads the complete Values of a table whose statistics are Evicted, and caches them. It returns nil if they have
// been deleted.
func (s *statsCache) LoadHistograms(ctx context.Context, table int64) (*statistics.Table, error) {
	s = s.cacheOf(table)
	before, _ := s.Stats(table)
	if !before.Evicted {
		return before.Values, nil
	}
	ctx, cancel := context.WithTimeout(ctx, histogramWait)
	defer cancel()
	var found []*statistics.Table
	err := inTxn(ctx, s.store, func(txn Txn) (err error) {
		found, err = getRecords[statistics.Table](ctx, txn, [][]byte{metaKey(valuesPrefix, table)})
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("cannot load the histograms of table %d: %w", table, err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if now := s.tables[table]; found[0] != nil && now != nil && now.Values == before.Values { // no newer ANALYZE has arrived
		s.histograms.put(table, found[0])
	}
	return found[0], nil
}
