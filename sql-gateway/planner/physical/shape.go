package physical

import (
	"strconv"
	"strings"

	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Hash extends the FNV-1a hash h by the operators, tables and indexes of a plan. Values and estimates do not count.
func Hash(h uint64, p Node) uint64 {
	h = hashText(h, p.Basics().name)
	inputs := p.Inputs()
	switch p := p.(type) {
	case *Scan:
		if h = hashText(h, p.Scan.Reference); p.Path.Index != nil {
			h = hashText(h, p.Path.Index.Name)
		}
	case *Join:
		if p.BuildLeft {
			inputs = []Node{p.Right, p.Left}
		}
	case *Exchange:
		h = Hash(h, p.Reader)
	}
	for _, in := range inputs {
		h = Hash(h, in)
	}
	return hashText(h, "")
}

func hashText(h uint64, text string) uint64 {
	const prime = 1099511628211
	for i := range len(text) {
		h = (h ^ uint64(text[i])) * prime
	}
	return (h ^ 0xff) * prime
}

// ExplainShape is Explain without values. It prints only what is known to have none, so a new operator cannot reveal any.
func ExplainShape(p Node) Explain {
	e := p.Basics().line("")
	switch p := p.(type) {
	case *Scan:
		e.Access, e.Info = scanShape(p)
	case *Virtual:
		e.Access = "table:" + p.alias
	case *Select:
		e.Info = maskedList(p.Conds)
	case *Sort:
		keys := make([]string, len(p.By))
		for i, by := range p.By {
			if keys[i] = masked(by.Expr); by.Desc {
				keys[i] += ":desc"
			}
		}
		e.Info = strings.Join(keys, ", ")
	case *Aggregate:
		if len(p.Keys) > 0 {
			e.Info = "group by:" + maskedList(p.Keys)
		}
	case *Join:
		var keys []string
		for i, left := range p.LeftKeys {
			keys = append(keys, "eq("+masked(left)+", "+masked(p.RightKeys[i])+")")
		}
		if e.Info = p.Kind.String(); len(keys) > 0 {
			e.Info += ", equal:[" + strings.Join(keys, " ") + "]"
		}
	}
	return e
}

func scanShape(p *Scan) (access, info string) {
	access = "table:" + p.Scan.Alias
	if ix := p.Path.Index; ix != nil {
		access += indexText(p.Path.Table, ix)
	}
	if p.Vector != nil {
		access += ", vector index:" + p.Vector.Index.Name
	}
	var columns []string
	for _, part := range p.Path.Parts {
		columns = append(columns, part.Col.Name)
	}
	if len(columns) > 0 {
		info = "ranges of " + strings.Join(columns, " and ") + ", "
	}
	return access, info + "keep order:" + strconv.FormatBool(p.Order != nil)
}

func masked(e *scalar.Expr) string {
	switch {
	case e.IsConst():
		return "?"
	case e.IsCol():
		return e.Col.Name
	}
	return e.Name + "(" + maskedList(e.Args) + ")"
}

func maskedList(list []*scalar.Expr) string {
	var parts []string
	for _, e := range list[:min(len(list), maxShownRanges+1)] {
		parts = append(parts, masked(e))
	}
	return strings.Join(shorten(parts), ", ")
}
