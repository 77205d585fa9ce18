package access

import (
	"math"
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Step is one step in building the keys of a path. It extends a key prefix by point values for the next columns, or by bounds for
// the next column.
type Step struct {
	Parts []Part
	// Points lists the alternative tuples, each with one value per part. It is nil if bounds restrict the step's only part.
	Points [][]*scalar.Expr
}

// combinations holds the tuples that a row comparison allows for consecutive parts. (a, b) IN ((1, 2), (3, 4)) allows two tuples,
// not the four in the cross product of each column's values.
type combinations struct {
	first  int // the index of the first part
	values [][]*scalar.Expr
}

// has reports whether the tuples include part i. c may be nil.
func (c *combinations) has(i int) bool {
	return c != nil && c.first <= i && i < c.first+len(c.values[0])
}

// Steps returns the steps of the path in key order.
func (p *Path) Steps() []Step { return stepsOf(p.Parts, p.combined) }

func stepsOf(parts []Part, combined *combinations) []Step {
	out := make([]Step, 0, len(parts))
	for i := 0; i < len(parts); {
		n := 1
		step := Step{}
		switch {
		case combined != nil && combined.first == i:
			n = len(combined.values[0])
			step.Points = combined.values
		case parts[i].IsPoint():
			step.Points = make([][]*scalar.Expr, len(parts[i].Points))
			for k := range step.Points {
				step.Points[k] = parts[i].Points[k : k+1]
			}
		}
		step.Parts = parts[i : i+n]
		out = append(out, step)
		i += n
	}
	return out
}

// extend appends each tuple of the step to each prefix. ok is false if a value has no key encoding.
func (s *Step) extend(prefixes [][]byte, form func(Part) keyrange.Form) (keys [][]byte, ok bool) {
	forms := make([]keyrange.Form, len(s.Parts))
	for i, part := range s.Parts {
		forms[i] = form(part)
	}
	keys = make([][]byte, 0, len(prefixes)*len(s.Points))
	most := math.MaxInt
	if slices.ContainsFunc(forms, keyrange.Form.IsLossy) { // a long value may have hundreds of keys
		most = cap(keys) + keyrange.PointsMax
	}
	for _, key := range prefixes {
		for _, values := range s.Points {
			if keys, ok = appendKeys(keys, key, forms, values, most); !ok {
				return nil, false
			}
		}
	}
	return keys, true
}

// KeysOf returns the key prefixes of the rows that have one value for each part. ok is false if a value has no key encoding.
func (p *Path) KeysOf(values []*scalar.Expr) (keys [][]byte, ok bool) {
	step := Step{Parts: p.Parts, Points: [][]*scalar.Expr{values}}
	return step.extend([][]byte{p.KeyPrefix()}, p.Form)
}

// appendKeys appends to keys the keys that begin with prefix and continue with values. It appends none if no row can have those
// values, and several if one has several keys. ok is false if a value has no key encoding, or there are more than most keys.
func appendKeys(keys [][]byte, prefix []byte, forms []keyrange.Form, values []*scalar.Expr, most int) (_ [][]byte, ok bool) {
	for i, v := range values {
		var room [2][]byte
		own, ok := forms[i].AppendKeys(room[:0], prefix, v)
		if len(own) == 0 {
			return keys, ok
		}
		for _, other := range own[1:] {
			if keys, ok = appendKeys(keys, other, forms[i+1:], values[i+1:], most); !ok {
				return nil, false
			}
		}
		prefix = own[0]
	}
	return append(keys, prefix), len(keys) < most
}

// combine finds the first run of parts that one row comparison restricts, and stores its tuples in p.combined.
func (p *Path) combine(s *logical.Scan) {
	for i := range p.Parts {
		c := p.Parts[i].Part
		if c == nil {
			continue
		}
		end := i + 1
		for end < len(p.Parts) && p.Parts[end].Part == c {
			end++
		}
		if end == i+1 {
			continue
		}
		cols := make([]*scalar.Column, end-i)
		for k := range cols {
			cols[k] = p.Parts[i+k].Col
		}
		values, exact := keyrange.Combinations(c, cols)
		if values == nil {
			continue
		}
		p.combined = &combinations{i, values}
		if exact && slices.Contains(s.Conds, c) {
			p.Parts[i].From = append(slices.Clip(p.Parts[i].From), c)
		}
		return
	}
}

// combinedShare returns the fraction of the cross product of the combined parts' values that their tuples make up.
func (p *Path) combinedShare() float64 {
	if p.combined == nil {
		return 1
	}
	all := 1.0
	for i := range p.combined.values[0] {
		all *= float64(len(p.Parts[p.combined.first+i].Points))
	}
	return min(float64(len(p.combined.values))/all, 1)
}

func (c *combinations) bind(bind func(*scalar.Expr) *scalar.Expr) *combinations {
	if c == nil {
		return nil
	}
	out := &combinations{first: c.first, values: make([][]*scalar.Expr, len(c.values))}
	for i, row := range c.values {
		out.values[i] = make([]*scalar.Expr, len(row))
		for k, e := range row {
			out.values[i][k] = bind(e)
		}
	}
	return out
}
