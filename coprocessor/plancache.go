package coprocessor

import (
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/executor"
)

// dagPlan holds the state that depends only on the DAG of a request. It is immutable, so requests can share it.
type dagPlan struct {
	dag      *tipb.DAGRequest
	location *time.Location
	root     *tipb.Executor
	scans    int // that the request's ranges are for
	// pipelines is nil if each request builds its own operators.
	pipelines *executor.PipelinePool
}

// resolve validates the DAG and fills in the other fields, unless that has been done.
func (p *dagPlan) resolve() (err error) {
	if p.root != nil {
		return nil
	}
	if p.location, err = timeZone(p.dag.TimeZoneName, p.dag.TimeZoneOffset); err != nil {
		return err
	}
	if p.root, err = executor.Tree(p.dag.Executors); err != nil {
		return err
	}
	p.scans = scansOf(p.root)
	return checkCapabilities(p.root, p.dag.Flags)
}

// planCache holds the plans of requests with executor.FlagRepeated, by their encoding. The zero value is empty, and it is safe for
// concurrent use.
type planCache struct {
	mu    sync.RWMutex
	plans map[string]dagPlan
	bytes int // of the keys
}

// These bound the encoded plans. Decoded, they take about ten times as much.
const (
	cachedPlanBytesMax = 16 << 10
	planCacheBytes     = 512 << 10
)

// get returns the plan of a request.
func (c *planCache) get(req *coprocessor.Request) (p dagPlan, err error) {
	data, _, err := dag.SplitWrites(req.Tp, req.Data)
	if err != nil {
		return p, err
	}
	fits := len(data) <= cachedPlanBytesMax
	if fits {
		c.mu.RLock()
		p = c.plans[string(data)]
		c.mu.RUnlock()
	}
	if p.dag != nil {
		return p, nil
	}
	if p.dag, err = DecodeDAG(data); err != nil || !fits || p.dag.Flags&executor.FlagRepeated == 0 {
		return p, err
	}
	if err := p.resolve(); err != nil {
		return p, err
	}
	if !p.dag.GetCollectExecutionSummaries() {
		p.pipelines = executor.NewPipelinePool(p.root)
	}
	c.add(string(data), p)
	return p, nil
}

// add caches a plan, and evicts arbitrary others to make room.
func (c *planCache) add(key string, p dagPlan) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, known := c.plans[key]; known {
		return
	}
	if c.plans == nil {
		c.plans = map[string]dagPlan{}
	}
	c.bytes += len(key)
	for other := range c.plans {
		if c.bytes <= planCacheBytes {
			break
		}
		delete(c.plans, other)
		c.bytes -= len(other)
	}
	c.plans[key] = p
}
