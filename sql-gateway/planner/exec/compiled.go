package exec

import (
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

// Compiled holds the parts of a cached query that its executions share (optimization.OperatorReuse): the DAGs of its readers, and
// the gateway's operators at the top of the plan. It is safe for concurrent use.
//
// A part is shared only if describing it has read nothing of the execution: no parameter, outer reference or runtime filter. The
// opener records such a read in its field varies. Parameters that only bound key ranges are not part of a description.
type Compiled struct {
	breadth breadth
	asRead  bool // see opener
	root    atomic.Pointer[compiledRoot]
	readers map[*physical.Reader]*atomic.Pointer[compiledReader] // the map is immutable
}

// Compile returns the shared state for the executions of q; see Bind.
func (q *Query) Compile() *Compiled {
	c := &Compiled{breadth: q.breadth(), asRead: q.givesAsRead(), readers: map[*physical.Reader]*atomic.Pointer[compiledReader]{}}
	c.addReaders(q.Plans())
	return c
}

func (c *Compiled) addReaders(plans []physical.Node) {
	for _, p := range plans {
		if r, ok := p.(*physical.Reader); ok && len(r.Joins()) == 0 && r.Exchanges() == nil && !hasEnforcedFilter(r.Child) {
			c.readers[r] = new(atomic.Pointer[compiledReader])
		}
		c.addReaders(p.Inputs())
	}
}

// compiledRoot has the operators above input. It is empty if they cannot be shared.
type compiledRoot struct {
	pipelines *executor.PipelinePool
	input     physical.Node
}

// compiledReader has the DAG of a reader under some settings. dag is nil if it cannot be shared.
type compiledReader struct {
	settings   expr.Settings
	zoneOffset int64
	asRead     bool

	dag      *tipb.DAGRequest
	prepared *distsql.Prepared
	fields   []*tipb.FieldType
}

// compiled returns the query's shared state, or nil if this execution must not use it.
func (o *opener) compiled() *Compiled {
	if o.env.Stats != nil || !o.env.Expr.Enabled(optimization.OperatorReuse) {
		return nil
	}
	return o.query.compiled
}

// noteVariation records that the description in progress depends on the execution.
func (o *opener) noteVariation() {
	if o.varies != nil {
		*o.varies = true
	}
}

// openTop is open for the root of the query.
func (o *opener) openTop(p physical.Node) (executor.Operator, error) {
	c := o.compiled()
	if c == nil {
		return o.open(p)
	}
	root := c.root.Load()
	if root == nil {
		var err error
		if root, err = o.compileRoot(p); err != nil {
			return nil, err
		}
		c.root.Store(root)
	}
	if root.pipelines == nil {
		return o.openInput(p)
	}
	in, err := o.openInput(root.input)
	if err != nil {
		return nil, err
	}
	pipeline := root.pipelines.Get(o.env)
	if err := pipeline.Start(in); err != nil {
		return nil, err
	}
	return pipeline, nil
}

// openInput is open, but needs no tree around a reader.
func (o *opener) openInput(p physical.Node) (executor.Operator, error) {
	if _, ok := p.(*physical.Reader); ok {
		return o.root(p)
	}
	return o.open(p)
}

func (o *opener) compileRoot(p physical.Node) (*compiledRoot, error) {
	probe := o.forTree()
	probe.varies = new(bool)
	tree, err := probe.tree(p)
	if err != nil {
		return nil, err
	}
	pipelines := executor.NewPipelinePool(tree)
	if *probe.varies || pipelines == nil || pipelines.Input() == tree {
		return &compiledRoot{}, nil
	}
	input := probe.leaves[pipelines.Input()].node
	if input.Basics().Rows > executor.PipelineRowsMax {
		return &compiledRoot{}, nil
	}
	return &compiledRoot{pipelines, input}, nil
}

// sharedDAG returns the shared DAG for the columns cols of plan, which is a part of p. It returns nil if there is none.
func (o *opener) sharedDAG(p *physical.Reader, plan physical.Node, cols []*scalar.Column) (*compiledReader, error) {
	c := o.compiled()
	if c == nil || c.readers[p] == nil || plan != p.Child || !slices.Equal(cols, p.Cols) {
		return nil, nil
	}
	r := c.readers[p].Load()
	if r == nil || r.dag != nil && (r.settings != o.plan.Expr.Settings() || r.zoneOffset != o.zoneOffset() || r.asRead != o.asRead) {
		var err error
		if r, err = o.compileReader(p); err != nil {
			return nil, err
		}
		c.readers[p].Store(r)
	}
	if r.dag == nil {
		return nil, nil
	}
	if invariants.Enabled {
		if own, err := o.compileReader(p); err != nil || !reflect.DeepEqual(own.dag, r.dag) {
			invariants.Failf("the shared DAG %v is not that of this execution (%v)", r.dag, err)
		}
	}
	return r, nil
}

func (o *opener) compileReader(p *physical.Reader) (r *compiledReader, err error) {
	r = &compiledReader{settings: o.plan.Expr.Settings(), zoneOffset: o.zoneOffset(), asRead: o.asRead}
	probe := *o
	probe.varies = new(bool)
	list, err := probe.pushed(p.Child)
	if err != nil || *probe.varies {
		return r, err
	}
	optimization.OperatorReuse.Applied()
	r.dag, r.fields = o.dagRequest(list, placesOf(p.Cols, p.Child)), physical.TypesOf(p.Cols)
	r.prepared, err = distsql.Prepare(r.dag)
	return r, err
}
