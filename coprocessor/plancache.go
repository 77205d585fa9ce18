package coprocessor

import (
	"slices"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/columnar/replicas"
)

// dagPlan holds the state that depends only on the DAG of a request. It is immutable, so requests can share it.
type dagPlan struct {
	dag      *tipb.DAGRequest
	location *time.Location
	root     *tipb.Executor
	scans    int // that the request's ranges are for
	// pool is nil if each request builds its own operators.
	pool *executor.DAGPool
	// scanKeys has the column keys of the scans of a cached plan, except for those that a request replaces.
	scanKeys map[*tipb.Executor][]columnar.ColumnKey
}

// share adds the state that is worth computing only for a plan that serves many requests.
func (p *dagPlan) share() {
	p.pool, p.scanKeys = executor.NewDAGPool(p.root), map[*tipb.Executor][]columnar.ColumnKey{}
	for _, e := range executor.PostOrder(p.root) {
		if e.TblScan != nil || e.IdxScan != nil {
			if keys, ok := replicas.ColumnKeys(e); ok {
				p.scanKeys[e] = keys
			}
		}
	}
}

// columnKeys is replicas.ColumnKeys. The result is read-only.
func (p *dagPlan) columnKeys(scan *tipb.Executor) (keys []columnar.ColumnKey, ok bool) {
	if keys, ok = p.scanKeys[scan]; ok {
		return keys, true
	}
	return replicas.ColumnKeys(scan)
}

// resolve validates the DAG and fills in the other fields, unless that has been done.
func (p *dagPlan) resolve() (err error) {
	if p.root != nil {
		return nil
	}
	if p.location == nil {
		if p.location, err = timeZone(p.dag.TimeZoneName, p.dag.TimeZoneOffset); err != nil {
			return err
		}
	}
	if p.root, err = executor.Tree(p.dag.Executors); err != nil {
		return err
	}
	p.scans = scansOf(p.root)
	return checkCapabilities(p.root, p.dag.Flags)
}

// planCache holds the plans of requests with executor.FlagRepeated, by their encoding without the executors that have
// executor.VaryingID. The zero value is empty, and it is safe for concurrent use.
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
	key, varying := cacheKey(data)
	if key != nil {
		c.mu.RLock()
		cached := c.plans[string(key)]
		c.mu.RUnlock()
		if cached.dag != nil && cached.replace(varying) {
			return cached, nil
		}
	}
	if p.dag, err = DecodeDAG(data); err != nil || key == nil || p.dag.Flags&executor.FlagRepeated == 0 {
		return p, err
	}
	if err := p.resolve(); err != nil {
		return p, err
	}
	p.share()
	c.add(string(key), p)
	return p, nil
}

// encodedExecutor is an element of a DAG's list of executors.
type encodedExecutor struct {
	index int
	data  []byte
}

// The numbers of the fields DAGRequest.executors and Executor.executor_id.
const executorsField, executorIDField = 2, 10

// cacheKey splits an encoded DAG into its varying executors and the rest. key has a zero byte in place of each such executor, which
// no field begins with. It is nil if the DAG is too large for the cache, or malformed.
func cacheKey(data []byte) (key []byte, varying []encodedExecutor) {
	if len(data) > cachedPlanBytesMax {
		return nil, nil
	}
	copied := 0
	for at, index := 0, 0; at < len(data); {
		number, start, end, ok := nextField(data, at)
		if !ok || number == 0 {
			return nil, nil
		}
		if number == executorsField {
			if isVarying(data[start:end]) {
				varying = append(varying, encodedExecutor{index, data[start:end]})
				key, copied = append(append(slices.Grow(key, len(data)-len(key)), data[copied:at]...), 0), end
			}
			index++
		}
		at = end
	}
	if varying == nil {
		return data, nil
	}
	return append(key, data[copied:]...), varying
}

func isVarying(e []byte) (varies bool) {
	for at := 0; at < len(e); {
		number, start, end, ok := nextField(e, at)
		if !ok {
			return false
		}
		if at = end; number == executorIDField {
			varies = string(e[start:end]) == executor.VaryingID
		}
	}
	return varies
}

// replace gives a copy of a cached plan the varying executors of a request. It returns false if they are invalid, or would change
// the shape of the tree.
func (p *dagPlan) replace(varying []encodedExecutor) bool {
	if varying == nil {
		return true
	}
	p.dag, p.root = new(*p.dag), nil
	p.dag.Executors = slices.Clone(p.dag.Executors)
	for _, v := range varying {
		e, old := new(tipb.Executor), p.dag.Executors[v.index]
		err := decodeRequest(v.data, dagType.fields[executorsField], "DAG", e)
		if err != nil || e.Tp != old.Tp || e.GetParentIdx() != old.GetParentIdx() {
			return false
		}
		dag.ResolveCollations(e, v.data, p.dag.Flags)
		p.dag.Executors[v.index] = e
	}
	return p.resolve() == nil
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
