package materialize

import (
	"slices"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// part is a block of a definition, or an aggregation of one, with the keys and measures that are stored for it. A view has several
// parts if it unites aggregations. Their stored rows differ in the first key.
type part struct {
	*block
	grouped bool
	// keys has the expressions of View.Keys by position. The others are NULL in the part's rows.
	keys      map[int]*scalar.Expr
	keyAt     map[string]int // by canonical text
	measureAt map[measureKey]int
	variants  []*scalar.Expr // further keys of the aggregation; see variantOf
}

type measureKey struct {
	kind MeasureKind
	arg  string
}

// IsPart reports whether n, a node of a definition that is not below a part, is a part. The nodes above the parts are evaluated
// when the view is read.
func IsPart(n logical.Node) bool {
	switch n.(type) {
	case *logical.Project, *logical.Select, *logical.Union:
		return !hasAggregate(n)
	}
	return true
}

func hasAggregate(n logical.Node) bool {
	_, ok := n.(*logical.Aggregate)
	return ok || slices.ContainsFunc(n.Inputs(), hasAggregate)
}

func partsOf(n logical.Node) (roots []logical.Node) {
	if IsPart(n) {
		return []logical.Node{n}
	}
	for _, in := range n.Inputs() {
		roots = append(roots, partsOf(in)...)
	}
	return roots
}

func (v *View) addPart(root logical.Node, several bool) error {
	q, obstacle := newQuery(root)
	if obstacle != "" {
		return unsupported(obstacle)
	}
	p := &part{block: q.block, keys: map[int]*scalar.Expr{}, keyAt: map[string]int{}, measureAt: map[measureKey]int{{kind: Count}: 0}}
	if several {
		p.keys[0] = scalar.IntConst(int64(len(v.parts)))
	}
	v.parts = append(v.parts, p)
	if a, ok := root.(*logical.Aggregate); ok {
		p.grouped, v.Grouped = true, true
		if err := v.addGrouping(p, a); err != nil {
			return err
		}
	} else {
		own, united := v.handles(p.block)
		p.nameColumns()
		for _, e := range p.inlineColumns(slices.Concat(own, root.Columns(), united)) {
			v.addKey(p, e)
		}
	}
	used := scalar.ColumnSet{}.With(v.outputs(p)...)
	p.prune(used)
	for _, s := range p.tables() {
		if s.dimension != nil {
			if _, ok := s.uniqueKey(); !ok {
				return unsupported("LEFT JOIN without equalities on a unique key of " + s.scan.Table.Name)
			}
		}
		s.inputs, v.tables = inputsOf(s.scan, used), append(v.tables, s)
	}
	return nil
}

// handles returns the columns that identify the rows of a block: those of its own tables, and those of its unions. A dimension
// needs none, because the other columns determine its row. TIMESTAMPs are added to their scans in UTC, because a wall-clock time
// may stand for two rows.
func (v *View) handles(b *block) (own, united []*scalar.Column) {
	for _, s := range b.sources {
		for _, o := range s.operands {
			direct, nested := v.handles(o.block)
			for _, c := range append(direct, nested...) {
				united = append(united, s.expose(v.exprs, o, c))
			}
		}
		if s.scan != nil && s.dimension == nil {
			own = append(own, v.handleOf(s.scan)...)
		}
	}
	return own, united
}

func (v *View) handleOf(s *logical.Scan) (cols []*scalar.Column) {
	offsets := s.Table.HandleColumns()
	if offsets == nil {
		offsets = []int{-1}
	}
	for _, offset := range offsets {
		c := s.ColumnAt(offset)
		if c.Type.Tp == column.TypeTimestamp {
			c = v.exprs.NewColumn(storedType(c.Type), c.Name)
			c.InUTC, s.Cols, s.Offsets = true, append(slices.Clip(s.Cols), c), append(slices.Clip(s.Offsets), offset)
		}
		cols = append(cols, c)
	}
	return cols
}

// addGrouping adds the keys and measures of an aggregation. A column that is neither grouped nor aggregated becomes a key too, and
// so does an argument of COUNT(DISTINCT): a value counts for as long as its stored group has rows.
func (v *View) addGrouping(p *part, a *logical.Aggregate) error {
	p.nameColumns()
	for _, k := range a.Keys {
		v.addKey(p, p.inline(k))
	}
	counted := map[string]bool{}
	for _, f := range a.Aggs {
		if !f.Distinct {
			continue
		}
		if f.Tp != tipb.ExprType_Count {
			return unsupported(strings.ToUpper(f.Name) + "(DISTINCT)")
		}
		for _, arg := range f.Args {
			if arg = p.inline(arg); scalar.EvalOf(arg.Type) == scalar.EvalJSON {
				return unsupported("COUNT(DISTINCT) of JSON values")
			}
			v.addKey(p, arg)
			counted[p.text(arg)] = true
		}
	}
	for _, f := range a.Aggs {
		arg := p.inline(f.Args[0])
		if f.Distinct || isExtreme(f) && counted[p.text(arg)] { // the keys have all values
			continue
		}
		if err := v.addAggregate(p, f, arg); err != nil {
			return err
		}
	}
	return v.addVariants(p)
}

func (v *View) addVariants(p *part) error {
	for _, k := range v.keysOf(p) {
		if scalar.EvalOf(k.Type) == scalar.EvalJSON {
			return unsupported("groups of JSON values")
		}
		variant, err := variantOf(v.exprs, k)
		if err != nil {
			return err
		}
		if variant != nil {
			p.variants = append(p.variants, variant)
		}
	}
	return nil
}

func (v *View) addAggregate(p *part, f *logical.AggFunc, arg *scalar.Expr) error {
	switch name := strings.ToUpper(f.Name); {
	case f.Tp == tipb.ExprType_First:
		v.addKey(p, arg)
	case f.Tp == tipb.ExprType_Count:
		v.addMeasure(p, Count, arg)
	case f.Tp == tipb.ExprType_Sum || f.Tp == tipb.ExprType_Avg:
		return v.addSum(p, sumKind(arg), arg)
	case isVariance(f):
		return v.addSum(p, Moments, arg)
	case !isExtreme(f):
		return unsupported(name + "()")
	case scalar.IsEnumSet(arg.Type) || scalar.EvalOf(arg.Type) == scalar.EvalJSON:
		return unsupported(name + "() of ENUM, SET or JSON values")
	default:
		v.addMeasure(p, extremeKind(f), arg)
	}
	return nil
}

// addSum adds a measure with the count of its values.
func (v *View) addSum(p *part, kind MeasureKind, arg *scalar.Expr) (err error) {
	count, sum := v.addMeasure(p, Count, arg), v.addMeasure(p, kind, arg)
	m := &v.Measures[sum]
	if m.Count = count; kind != Sum {
		m.digits, err = splitReal(v.exprs, arg)
	}
	if err == nil && kind == Moments {
		err = m.digits.addProducts(v.exprs)
	}
	return err
}

func sumKind(arg *scalar.Expr) MeasureKind {
	if scalar.EvalOf(arg.Type) == scalar.EvalReal {
		return RealSum
	}
	return Sum
}

func isExtreme(f *logical.AggFunc) bool {
	return f.Tp == tipb.ExprType_Min || f.Tp == tipb.ExprType_Max
}

func extremeKind(f *logical.AggFunc) MeasureKind {
	if f.Tp == tipb.ExprType_Min {
		return Min
	}
	return Max
}

// addKey adds a key to a part. It shares the column of another part's key of the same type, so that the leading keys of all parts
// can be in the handle.
func (v *View) addKey(p *part, e *scalar.Expr) {
	text := p.text(e)
	if _, ok := p.keyAt[text]; ok || e.IsConst() {
		return
	}
	key, at := Key{storedType(e.Type), suitsHandle(e.Type, p.isBounded(e))}, 0
	for at < len(v.Keys) && (p.keys[at] != nil || !v.Keys[at].equal(key)) {
		at++
	}
	if at == len(v.Keys) {
		v.Keys = append(v.Keys, key)
	}
	p.keyAt[text], p.keys[at] = at, e
}

func (k Key) equal(other Key) bool {
	return k.suitsHandle == other.suitsHandle && k.Type.Flen == other.Type.Flen && typeText(k.Type) == typeText(other.Type)
}

func (v *View) addMeasure(p *part, kind MeasureKind, arg *scalar.Expr) int {
	key := p.measureKey(kind, arg)
	if _, ok := p.measureAt[key]; !ok {
		p.measureAt[key], v.Measures = len(v.Measures), append(v.Measures, Measure{Kind: kind, Arg: arg, part: p})
	}
	return p.measureAt[key]
}

// measureKey identifies a measure. All counts of values that cannot be NULL are COUNT(*).
func (b *block) measureKey(kind MeasureKind, arg *scalar.Expr) measureKey {
	if kind == Count && (arg.IsConst() && !arg.IsNull() || arg.IsCol() && scalar.NotNull(arg.Type)) {
		return measureKey{kind: Count}
	}
	return measureKey{kind, b.text(arg)}
}

// keysOf returns the keys of a part, in the order of their columns.
func (v *View) keysOf(p *part) (keys []*scalar.Expr) {
	for i := range v.Keys {
		if k := p.keys[i]; k != nil {
			keys = append(keys, k)
		}
	}
	return keys
}

func (m *Measure) belongsTo(p *part) bool { return m.part == nil || m.part == p }

// outputs returns the keys of a part, and the arguments of its measures.
func (v *View) outputs(p *part) []*scalar.Expr {
	list := v.keysOf(p)
	for _, m := range v.Measures {
		if m.belongsTo(p) {
			list = append(list, m.Arg)
		}
	}
	return list
}
