package distsql

import (
	"bytes"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/storage/kvclient"
)

// Prepared is a DAG that many requests share. It is encoded once, and its operators are reused, in the stores and in the gateway.
// It is safe for concurrent use.
type Prepared struct {
	dag  *tipb.DAGRequest
	pool *executor.DAGPool
	// These are nil in the result of Vary.
	root *tipb.Executor
	data []byte
}

// Prepare sets executor.FlagRepeated in a DAG, which must not be modified afterwards.
func Prepare(plan *tipb.DAGRequest) (*Prepared, error) {
	plan.Flags |= executor.FlagRepeated
	root, err := executor.Tree(plan.Executors)
	if err != nil {
		return nil, err
	}
	data, err := plan.Marshal()
	return &Prepared{plan, executor.NewDAGPool(root), root, slices.Clip(data)}, err
}

// DAG returns the DAG, which must not be modified.
func (p *Prepared) DAG() *tipb.DAGRequest { return p.dag }

// Vary returns the DAG with another list of executors, which differs only in those that have executor.VaryingID.
func (p *Prepared) Vary(list []*tipb.Executor) *Prepared {
	plan := *p.dag
	plan.Executors = list
	return &Prepared{dag: &plan, pool: p.pool}
}

// IsInvariant reports whether p is neither nil nor a result of Vary.
func (p *Prepared) IsInvariant() bool { return p != nil && p.data != nil }

// prepared returns r.Prepared, or nil if that is of another DAG.
func (r *Request) prepared() *Prepared {
	p := r.Prepared
	if p == nil || p.dag != r.DAG {
		return nil
	}
	if invariants.Enabled && p.IsInvariant() {
		if data, err := p.dag.Marshal(); err != nil || !bytes.Equal(data, p.data) {
			invariants.Failf("a prepared DAG has been modified: %v", p.dag)
		}
	}
	return p
}

// encodeDAG returns the encoding of r.DAG, which the caller must not modify.
func (r *Request) encodeDAG(c *kvclient.Client) ([]byte, error) {
	if p := r.prepared(); p.IsInvariant() {
		return dag.ForStores(r.DAG, p.data, c.Features().Active(feature.CurrentRules))
	}
	return encodePlan(c, r.DAG)
}

// encodePlan returns the encoding of a plan for the stores of c.
func encodePlan(c *kvclient.Client, plan *tipb.DAGRequest) ([]byte, error) {
	data, err := plan.Marshal()
	if err != nil {
		return nil, err
	}
	return dag.ForStores(plan, data, c.Features().Active(feature.CurrentRules))
}
