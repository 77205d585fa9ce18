package exec

import (
	"errors"
	"reflect"
	"slices"
	"sync/atomic"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Compiled holds the parts of a cached query that its executions share (optimization.OperatorReuse): the DAGs of its readers and
// index lookups, and the gateway's operators. It is safe for concurrent use.
//
// An operator is shared only if describing it has read nothing of the execution: no parameter, outer reference or runtime filter.
// The opener records such a read in its field varies. Only that operator is then built for each execution, not those above and
// below it. Parameters that only bound key ranges are not part of a description.
type Compiled struct {
	breadth breadth
	asRead  bool                            // see opener
	nodes   map[physical.Node]*compiledNode // the map is immutable
}

// compiledNode has the shared parts of one node. The first execution that needs one stores it.
type compiledNode struct {
	tree    atomic.Pointer[compiledTree]
	joins   [2]atomic.Pointer[compiledTree]   // the hash join of an index join: with its planned build side, and with the other
	readers [2]atomic.Pointer[compiledReader] // with the scan's filter, and without it
	lookUp  atomic.Pointer[compiledLookUp]
}

// Compile returns the shared state for the executions of q; see Bind.
func (q *Query) Compile() *Compiled {
	c := &Compiled{breadth: q.breadth(), asRead: q.givesAsRead(), nodes: map[physical.Node]*compiledNode{}}
	c.add(q.Plans()...)
	return c
}

func (c *Compiled) add(plans ...physical.Node) {
	for _, p := range plans {
		if c.nodes[p] != nil {
			continue
		}
		c.nodes[p] = new(compiledNode)
		if j, ok := p.(*physical.Join); ok && j.Lookup != nil {
			c.add(j.Lookup.Fetch)
		}
		c.add(p.Inputs()...)
	}
}

// compiled returns the shared parts of p, or nil if this execution must not use them.
func (o *opener) compiled(p physical.Node) *compiledNode {
	if o.query.compiled == nil || o.env.Stats != nil || !o.env.Expr.Enabled(optimization.OperatorReuse) {
		return nil
	}
	return o.query.compiled.nodes[p]
}

// noteVariation records that the description in progress depends on the execution.
func (o *opener) noteVariation() {
	if o.varies != nil {
		*o.varies = true
	}
}

// compiledTree has the operators between a node and its inputs. It is empty if the node cannot be shared.
type compiledTree struct {
	pipelines *executor.PipelinePool
	inputs    []physical.Node
}

// sharedTree returns the shared operators of which p is the top, or nil if there are none.
func (o *opener) sharedTree(p physical.Node) (*compiledTree, error) {
	c := o.compiled(p)
	if c == nil || o.step != nil || o.fetched != nil { // these change the trees of joins and limits
		return nil, nil
	}
	return o.loadTree(&c.tree, func(probe *opener) (*tipb.Executor, error) { return probe.tree(p) })
}

// sharedJoin returns the shared hash join of an index join, or nil; see joinOf for swapped.
func (o *opener) sharedJoin(p *physical.Join, swapped bool) (*compiledTree, error) {
	c := o.compiled(p)
	if c == nil || p.Rows > executor.PipelineRowsMax {
		return nil, nil
	}
	slot := &c.joins[0]
	if swapped {
		slot = &c.joins[1]
	}
	return o.loadTree(slot, func(probe *opener) (*tipb.Executor, error) {
		return probe.joinOf(p, probe.leaf(p.Left, nil), probe.leaf(p.Right, nil), swapped)
	})
}

// loadTree returns the tree in slot unless it is empty. The first call describes it.
func (o *opener) loadTree(
	slot *atomic.Pointer[compiledTree], describe func(probe *opener) (*tipb.Executor, error),
) (*compiledTree, error) {
	t := slot.Load()
	if t == nil {
		probe := o.forTree()
		probe.varies = new(bool)
		root, err := describe(probe)
		if err != nil {
			return nil, err
		}
		t = probe.compileTree(root)
		slot.Store(t)
	}
	if t.pipelines == nil {
		return nil, nil
	}
	return t, nil
}

func (o *opener) compileTree(root *tipb.Executor) *compiledTree {
	t := &compiledTree{pipelines: executor.NewPipelinePool(root)}
	if *o.varies || t.pipelines == nil {
		return &compiledTree{}
	}
	for _, e := range t.pipelines.Inputs() {
		input := o.leaves[e].node
		if input.Basics().Rows > executor.PipelineRowsMax {
			return &compiledTree{}
		}
		t.inputs = append(t.inputs, input)
	}
	return t
}

// invariantTree is tree for the operators that executions can share. Any other node is a leaf that cannot be opened.
func (o *opener) invariantTree(p physical.Node) (*tipb.Executor, error) {
	probe := *o
	probe.varies = new(bool)
	e, err := probe.ownTree(p)
	if err == nil && (*probe.varies || !executor.IsReusable(e)) {
		e = o.leaf(p, nil)
	}
	return e, err
}

// start opens the inputs of t, and connects its operators to them.
func (o *opener) start(t *compiledTree) (executor.Operator, error) {
	inputs := make([]executor.Operator, 0, 2)
	for _, p := range t.inputs {
		in, err := o.open(p)
		if err != nil {
			for _, open := range inputs {
				err = errors.Join(err, open.Close())
			}
			return nil, err
		}
		inputs = append(inputs, in)
	}
	return t.pipelines.Start(o.env, inputs...)
}

// compiledReader has the DAG of a reader under some settings. prepared is nil if it cannot be shared.
type compiledReader struct {
	settings   expr.Settings
	zoneOffset int64
	asRead     bool

	prepared *distsql.Prepared
	fields   []*tipb.FieldType
	varying  map[int]physical.Node // by the positions of their executors
}

// shareDAG gives req the shared DAG for the columns cols of plan, which is a part of p. It leaves req unchanged if there is none.
func (o *opener) shareDAG(
	req *ReadRequest, p *physical.Reader, plan physical.Node, cols []*scalar.Column, unfiltered bool,
) (err error) {
	c := o.compiled(p)
	if c == nil || plan != p.Child || !slices.Equal(cols, p.Cols) {
		return nil
	}
	slot := &c.readers[0]
	if unfiltered {
		slot = &c.readers[1]
	}
	r := slot.Load()
	if r == nil || r.prepared != nil &&
		(r.settings != o.plan.Expr.Settings() || r.zoneOffset != o.zoneOffset() || r.asRead != o.asRead) {
		if r, err = o.compileReader(p, unfiltered); err != nil {
			return err
		}
		slot.Store(r)
	}
	if r.prepared == nil {
		return nil
	}
	if req.Prepared, err = o.vary(r); err != nil {
		return err
	}
	req.DAG, req.Fields = req.Prepared.DAG(), r.fields
	if invariants.Enabled {
		own, err := o.compileReader(p, unfiltered)
		if err != nil || own.prepared == nil || !reflect.DeepEqual(own.prepared.DAG(), req.DAG) {
			invariants.Failf("the shared DAG %v is not that of this execution (%v)", req.DAG, err)
		}
	}
	return nil
}

// vary returns the DAG of r with the values of this execution.
func (o *opener) vary(r *compiledReader) (_ *distsql.Prepared, err error) {
	if len(r.varying) == 0 {
		return r.prepared, nil
	}
	list := slices.Clone(r.prepared.DAG().Executors)
	for i, p := range r.varying {
		id := list[i].ExecutorId
		if list[i], err = o.describe(p, nil); err != nil {
			return nil, err
		}
		list[i].ExecutorId = id
	}
	return r.prepared.Vary(list), nil
}

func (o *opener) compileReader(p *physical.Reader, unfiltered bool) (*compiledReader, error) {
	r := &compiledReader{settings: o.plan.Expr.Settings(), zoneOffset: o.zoneOffset(), asRead: o.asRead}
	if len(p.Joins()) > 0 || p.Exchanges() != nil {
		return r, nil
	}
	var chain []physical.Node // above the scan
	for node := p.Child; node != physical.Node(p.Scan); node = node.Inputs()[0] {
		if s, ok := node.(*physical.Select); ok && len(s.Filters) > 0 { // they may add executors
			return r, nil
		}
		chain = append(chain, node)
	}
	if unfiltered {
		chain = chain[:len(chain)-1]
	}
	list, varying := []*tipb.Executor{o.scan(p.Scan)}, map[int]physical.Node{}
	for _, node := range slices.Backward(chain) {
		probe := *o
		probe.varies = new(bool)
		e, err := probe.describe(node, nil)
		if err != nil {
			return nil, err
		}
		if *probe.varies {
			e.ExecutorId, varying[len(list)] = new(executor.VaryingID), node
		}
		list = append(list, e)
	}
	optimization.OperatorReuse.Applied()
	var err error
	r.fields, r.varying = physical.TypesOf(p.Cols), varying
	r.prepared, err = distsql.Prepare(o.dagRequest(list, placesOf(p.Cols, p.Child)))
	return r, err
}

// compiledLookUp has the lookUpDAG of two shared DAGs without varying executors.
type compiledLookUp struct {
	index, table, both *distsql.Prepared
}

// sharedLookUp returns the shared lookUpDAG for the requests of p's readers, or nil if there is none.
func (o *opener) sharedLookUp(p *physical.Lookup, index, table *ReadRequest, handle []int) (*distsql.Prepared, error) {
	c := o.compiled(p)
	if c == nil {
		return nil, nil
	}
	if l := c.lookUp.Load(); l != nil && l.index == index.Prepared && l.table == table.Prepared {
		return l.both, nil
	}
	if !index.Prepared.IsInvariant() || !table.Prepared.IsInvariant() {
		return nil, nil
	}
	both, err := distsql.Prepare(lookUpDAG(index.DAG, table.DAG, handle))
	if err == nil {
		c.lookUp.Store(&compiledLookUp{index.Prepared, table.Prepared, both})
	}
	return both, err
}
