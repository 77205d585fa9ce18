package expr

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
)

// controlFunctions choose one of their arguments row by row. Every argument is evaluated only on the rows that need it.
func controlFunctions() functions {
	out := functions{}
	for typ, letter := range sigTypes {
		addNamed(out, "IfNull"+typ, function{spec: letter + letter + ":" + letter, build: buildCoalesce})
		addNamed(out, "If"+typ, function{spec: "i" + letter + letter + ":" + letter, build: buildCase})
		addNamed(out, "Coalesce"+typ, function{spec: letter + "*:" + letter, build: buildCoalesce})
		// WHEN and THEN alternate, which a spec cannot say: buildCase looks itself.
		addNamed(out, "CaseWhen"+typ, function{spec: "x*:" + letter, build: buildCase})
	}
	return out
}

// choiceNode is CASE, IF, IFNULL and COALESCE: a list of branches, each taken by the rows still open for which its
// condition is true. A branch without condition takes rows by its own value being not NULL (COALESCE) or takes all that
// are left (ELSE). Rows that no branch takes are NULL.
type choiceNode struct {
	ctx      *Context
	ft       *tipb.FieldType
	branches []branch
	partial  bool // rows may be left that no branch takes
	blending bool // see evalBranchFree
	usage    optimization.Usage
	out      vec
	choice   []int32 // for each row its branch, or -1
	open     []int32
	taken    []int32
}

type branch struct {
	when    *condition // nil: see otherwise
	value   node
	notNull bool // without condition: take the rows where value is not NULL
	got     *vec
}

// buildCase makes CASE WHEN c1 THEN v1 ... [ELSE v] and IF(c, v, else).
func buildCase(s *callSite) (node, error) {
	n := &choiceNode{ctx: s.ctx, ft: s.expr.FieldType}
	want := s.fn.result()
	for k := 0; k < len(s.args); k += 2 {
		b := branch{value: s.args[k]}
		if k+1 < len(s.args) {
			cond, err := coerce(s.args[k], etInt)
			if err != nil {
				return nil, err
			}
			c := newCondition(cond)
			if !s.ctx.Enabled(optimization.SelectionKernels) {
				c.dropKernels()
			}
			b.when, b.value = &c, s.args[k+1]
		}
		var err error
		if b.value, err = coerce(b.value, want); err != nil {
			return nil, err
		}
		n.branches = append(n.branches, b)
	}
	n.blending = s.ctx.Enabled(optimization.BranchFreeEvaluation) && n.isBranchFree()
	return n.init(), nil
}

// buildCoalesce makes COALESCE and IFNULL.
func buildCoalesce(s *callSite) (node, error) {
	n := &choiceNode{ctx: s.ctx, ft: s.expr.FieldType}
	for _, a := range s.args {
		n.branches = append(n.branches, branch{value: a, notNull: true})
	}
	return n.init(), nil
}

func (n *choiceNode) init() *choiceNode {
	n.out.scale = scaleOf(n.ft)
	n.partial = len(n.branches) == 0 || n.branches[len(n.branches)-1].when != nil
	return n
}

func (n *choiceNode) typ() *tipb.FieldType { return n.ft }

func (n *choiceNode) eval(in *input) (*vec, error) {
	if done, err := n.evalBranchFree(in); done || err != nil {
		return &n.out, err
	}
	n.open, n.taken = allRows(in.rowset, resize(n.open, in.len())), resize(n.taken, in.len())
	n.out.reset(column.KindOf(n.ft), in.n)
	n.choice = n.choice[:0]
	if n.out.kind == column.Bytes {
		n.choice = resize(n.choice, in.n)
	} else if n.partial {
		n.out.clear(in.n)
	}
	open := n.open
	for k := range n.branches {
		if len(open) == 0 {
			break
		}
		taken, err := n.take(in, k, open)
		if err != nil {
			return nil, err
		}
		if _, isColumn := n.branches[k].value.(*columnNode); isColumn && n.out.kind == column.Bytes && len(taken) == in.len() {
			return n.branches[k].got, nil // the strings need no copy
		}
		if err := n.fill(k, taken); err != nil {
			return nil, err
		}
		if n.partial && n.out.kind != column.Bytes && k == len(n.branches)-1 {
			return &n.out, nil // the others are NULL already
		}
		open = appendOthers(open[:0], rowset{sel: open, n: in.n}, taken)
	}
	return &n.out, n.settle(in, open)
}

// take evaluates branch k and returns the rows of open that it takes.
func (n *choiceNode) take(in *input, k int, open []int32) (taken []int32, err error) {
	b := &n.branches[k]
	taken = open
	if b.when != nil {
		if taken, err = b.when.rows(in.on(open), n.taken[:len(open)]); err != nil || len(taken) == 0 {
			return taken, err
		}
	}
	if b.got, err = b.value.eval(in.on(taken)); err != nil {
		return nil, err
	}
	if b.notNull && b.got.valid != nil {
		taken = selectWhere(rowset{sel: open, n: in.n}, n.taken, func(i int) bool { return !b.got.null(i) })
	}
	return taken, nil
}

// fill copies the rows that branch k has taken. Strings must be written in row order: they only note the branch.
func (n *choiceNode) fill(k int, taken []int32) error {
	if n.out.kind == column.Bytes {
		for _, i := range taken {
			n.choice[i] = int32(k)
		}
		return nil
	}
	if len(taken) == 0 {
		return nil
	}
	got := n.branches[k].got
	if err := n.out.copyRows(taken, got); err != nil || !n.partial {
		return err
	}
	for _, i := range taken {
		n.out.valid[i>>3] |= byte(b2i(!got.null(int(i)))) << (i & 7)
	}
	return nil
}

// settle makes the rows left open NULL, and puts the strings in their order.
func (n *choiceNode) settle(in *input, open []int32) error {
	if n.out.kind != column.Bytes {
		for i := 0; i < len(open) && !n.partial; i++ {
			n.out.setNull(int(open[i]))
		}
		return nil
	}
	for _, i := range open {
		n.choice[i] = -1
	}
	for j := range in.len() {
		i := in.at(j)
		if k := n.choice[i]; k < 0 {
			n.out.setNull(i)
		} else {
			got := n.branches[k].got
			if !got.null(i) {
				if err := n.ctx.reserve(&n.out, len(got.str(i))); err != nil {
					return err
				}
			}
			n.out.copyRow(i, got)
		}
		if len(n.out.data) > maxBatchBytes {
			return tooLarge()
		}
	}
	n.out.finish(in.n)
	return nil
}
