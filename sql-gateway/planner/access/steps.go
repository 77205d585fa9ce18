package access

import (
	"bytes"
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Step is one of the choices that make the keys of a path: values for its next columns, or bounds for one.
type Step struct {
	Parts []Part
	// Points are the values to choose from, one for each of Parts; nil where bounds restrict the only part.
	Points [][]*scalar.Expr
}

// combinations are the values that a comparison of rows leaves some parts together: (a, b) IN ((1, 2), (3, 4)) has two, and not the four
// that the values of each column make.
type combinations struct {
	first  int // of the parts
	values [][]*scalar.Expr
}

// Steps are the choices in the order of the key.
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

// extend appends the values of a step to keys that begin so. ok is false where one of them cannot be said in a key.
func (s *Step) extend(prefixes [][]byte, form func(Part) keyrange.Form) (keys [][]byte, ok bool) {
	forms := make([]keyrange.Form, len(s.Parts))
	for i, part := range s.Parts {
		forms[i] = form(part)
	}
	keys = make([][]byte, 0, len(prefixes)*len(s.Points))
	for _, key := range prefixes {
		for _, values := range s.Points {
			if keys, ok = appendKeys(keys, key, forms, values); !ok {
				return nil, false
			}
		}
	}
	return keys, true
}

// appendKeys appends the keys that begin with prefix and continue with values. ok is false if a value has no key form.
func appendKeys(keys [][]byte, prefix []byte, forms []keyrange.Form, values []*scalar.Expr) (_ [][]byte, ok bool) {
	for i, v := range values {
		var fit keyrange.Fit
		if prefix, fit = forms[i].AppendPoint(prefix, v); fit != keyrange.Fits {
			return keys, fit == keyrange.Never
		}
		if least := forms[i].LeastEqual(prefix); v != nil && !bytes.Equal(least, prefix) {
			if keys, ok = appendKeys(keys, least, forms[i+1:], values[i+1:]); !ok {
				return nil, false
			}
		}
	}
	return append(keys, prefix), true
}

// combine finds the parts that one comparison of rows restricts, and notes which of their values belong together.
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

// combinedShare is the part of the values that belong together, of all that the columns' own values make.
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
