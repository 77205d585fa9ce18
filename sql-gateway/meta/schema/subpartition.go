package schema

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// Subpartitioning is a SUBPARTITION BY clause. In MySQL it spreads a partition over several files. Here regions divide a partition,
// so the clause does not affect where rows are stored, and statements cannot address a subpartition. The clause is validated and
// kept, so that the table's definition remains the same in dumps and on MySQL replicas. A Subpartitioning is immutable.
type Subpartitioning struct {
	// Method, Linear, Columns and Function are as in Partitioning. The method is HASH or KEY.
	Method   PartitionMethod `json:"method"`
	Linear   bool            `json:"linear,omitempty"`
	Columns  []int64         `json:"columns"`
	Function string          `json:"function,omitempty"`
	// Count is the number of subpartitions in each partition.
	Count int `json:"count"`
}

// Subpartition is the definition of one subpartition.
type Subpartition struct {
	Name    string `json:"name"`
	Comment string `json:"comment,omitempty"`
}

// subpartitionBy applies a SUBPARTITION BY clause.
func (b *tableBuilder) subpartitionBy(m *ast.PartitionMethod) error {
	p, sub := b.Table.Partitioning, new(Partitioning)
	switch {
	case p.isHashed():
		return NewError(mysql.ErrSubpartition)
	case m.Num > maxPartitions:
		return NewError(mysql.ErrTooManyPartitions)
	}
	b.Table.Partitioning = sub
	err := b.partitionMethod(m)
	b.Table.Partitioning = p
	if err != nil {
		return err
	}
	if sub.Implicit {
		return NewError(mysql.ErrFieldNotFoundPart)
	}
	p.Sub = &Subpartitioning{
		Method: sub.Method, Linear: sub.Linear, Columns: sub.Columns, Function: sub.Function, Count: int(max(m.Num, 1)),
	}
	b.Warnings = append(b.Warnings, Warning{Code: CodeNoEffect, Message: "SUBPARTITION BY has no effect in Scree"})
	return nil
}

// defineSubpartitions builds the subpartitions that the definition of a partition lists.
func (b *tableBuilder) defineSubpartitions(defs []*ast.SubPartitionDefinition) (out []Subpartition, err error) {
	if sub := b.Table.Partitioning.Sub; len(defs) > 0 && (sub == nil || len(defs) != sub.Count) {
		return nil, NewError(mysql.ErrPartitionWrongNoSubpart)
	}
	for _, def := range defs {
		if err := CheckNameOr(def.Name.O, mysql.ErrWrongPartitionName); err != nil {
			return nil, err
		}
		sub := Subpartition{Name: def.Name.O}
		for _, o := range def.Options {
			switch o.Tp {
			case ast.TableOptionComment:
				sub.Comment = o.StrValue
			case ast.TableOptionPlacementPolicy:
				return nil, NotSupported("placement policies of subpartitions")
			default:
				if err := b.otherOption(o); err != nil {
					return nil, err
				}
			}
		}
		out = append(out, sub)
	}
	return out, nil
}

// subpartitions returns the subpartitions of x. Those that its definition does not list have MySQL's generated names.
func (p *Partitioning) subpartitions(x *Partition) []Subpartition {
	if p.Sub == nil || x.Sub != nil {
		return x.Sub
	}
	out := make([]Subpartition, p.Sub.Count)
	for i := range out {
		out[i].Name = fmt.Sprintf("%ssp%d", x.Name, i)
	}
	return out
}

// bySubpartitions returns a copy of t whose partitioning is the method of its SUBPARTITION BY clause.
func (t *Table) bySubpartitions() *Table {
	out, sub := *t, t.Partitioning.Sub
	out.Partitioning = &Partitioning{Method: sub.Method, Linear: sub.Linear, Columns: sub.Columns, Function: sub.Function}
	return &out
}

// checkSubpartitions applies MySQL's rules for subpartitions to the table's final definition.
func (t *Table) checkSubpartitions() error {
	p := t.Partitioning
	if p.Sub == nil {
		return nil
	}
	if len(p.Partitions)*p.Sub.Count > maxPartitions {
		return NewError(mysql.ErrTooManyPartitions)
	}
	seen := make(map[string]bool)
	for _, x := range p.Partitions {
		seen[strings.ToLower(x.Name)] = true
	}
	for _, x := range p.Partitions {
		for _, sub := range p.subpartitions(x) {
			if seen[strings.ToLower(sub.Name)] {
				return NewError(mysql.ErrSameNamePartition, sub.Name)
			}
			seen[strings.ToLower(sub.Name)] = true
		}
	}
	view := t.bySubpartitions()
	if slices.Contains(view.PartitionColumns(), -1) {
		return NewError(mysql.ErrFieldNotFoundPart)
	}
	return view.checkPartitionColumns()
}

// checkSubpartitionColumnsKept rejects dropping or renaming a column of SUBPARTITION BY.
func (a *Alteration) checkSubpartitionColumnsKept(old *Table) error {
	sub := old.Partitioning.Sub
	if sub == nil {
		return nil
	}
	for _, id := range sub.Columns {
		if was, is := old.ColumnByID(id), a.Table.ColumnByID(id); is == nil || is.Name != was.Name {
			return errPartitionDependency(was.Name)
		}
	}
	return nil
}

// RefuseSubpartition returns an error if name is that of a subpartition.
func (p *Partitioning) RefuseSubpartition(name string) error {
	for _, x := range p.Partitions {
		if slices.ContainsFunc(p.subpartitions(x), func(sub Subpartition) bool { return strings.EqualFold(sub.Name, name) }) {
			return NotSupported("selecting a subpartition")
		}
	}
	return nil
}

// errUnknownPartition returns the error for a name that is not that of a partition of t.
func (t *Table) errUnknownPartition(name string) error {
	return cmp.Or(t.Partitioning.RefuseSubpartition(name), NewError(mysql.ErrUnknownPartition, name, t.Name))
}

// listsSubpartitions reports whether SHOW CREATE TABLE lists the subpartitions instead of their number.
func (p *Partitioning) listsSubpartitions() bool {
	return p.Sub != nil && slices.ContainsFunc(p.Partitions, func(x *Partition) bool { return x.Sub != nil })
}

// subpartitioningText returns the SUBPARTITION BY clause for SHOW CREATE TABLE, or "" if there is none.
func (t *Table) subpartitioningText() string {
	p := t.Partitioning
	if p.Sub == nil {
		return ""
	}
	view := t.bySubpartitions()
	expression := view.PartitionExpression()
	if p.Sub.Method == PartitionByKey {
		expression = view.partitionColumnNames(quoteIfNeeded)
	}
	text := fmt.Sprintf("\nSUBPARTITION BY %s (%s)", view.Partitioning.MethodText(), expression)
	if p.Sub.Count > 1 && !p.listsSubpartitions() {
		text += fmt.Sprintf("\nSUBPARTITIONS %d", p.Sub.Count)
	}
	return text
}

// subpartitionsText returns the list of the subpartitions of x for SHOW CREATE TABLE.
func (p *Partitioning) subpartitionsText(x *Partition) string {
	var texts []string
	for _, sub := range p.subpartitions(x) {
		text := "SUBPARTITION " + quoteIfNeeded(sub.Name)
		if sub.Comment != "" {
			text += " COMMENT = " + QuoteText(sub.Comment)
		}
		texts = append(texts, text+" ENGINE = InnoDB")
	}
	return "\n (" + strings.Join(texts, ",\n  ") + ")"
}
