package schema

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

const (
	maxPartitions       = 8192
	maxPartitionColumns = 16
)

// partitionBy applies a PARTITION BY clause. The partitions get their IDs later.
func (b *tableBuilder) partitionBy(opts *ast.PartitionOptions) error {
	if err := checkPartitioningSupported(opts); err != nil {
		return err
	}
	p := &Partitioning{}
	if was := b.Table.Partitioning; was != nil && opts.Tp == ast.PartitionTypeKey {
		p.OldKeyHash = was.OldKeyHash // MySQL may keep the algorithm if the clause names none
	}
	b.Table.Partitioning = p
	if err := b.partitionMethod(&opts.PartitionMethod); err != nil {
		return err
	}
	if opts.Sub != nil {
		if err := b.subpartitionBy(opts.Sub); err != nil {
			return err
		}
	}
	if len(opts.Definitions) == 0 {
		p.Counted = true
		p.Partitions = countedPartitions(0, int(max(opts.Num, 1)))
		return nil
	}
	var err error
	p.Partitions, err = b.definePartitions(opts.Definitions)
	return err
}

func checkPartitioningSupported(opts *ast.PartitionOptions) error {
	switch {
	case opts.Interval != nil:
		return NotSupported("INTERVAL partitioning")
	case opts.Tp == ast.PartitionTypeSystemTime:
		return NotSupported("SYSTEM_TIME partitioning")
	case slices.ContainsFunc(opts.UpdateIndexes, func(c *ast.Constraint) bool { return c.Option != nil && c.Option.Global }):
		return NotSupported("global indexes")
	case opts.Num > maxPartitions || len(opts.Definitions) > maxPartitions:
		return NewError(mysql.ErrTooManyPartitions)
	}
	return nil
}

// countedPartitions returns partitions with the generated names p<from> to p<to-1>.
func countedPartitions(from, to int) (out []*Partition) {
	for i := from; i < to; i++ {
		out = append(out, &Partition{Name: fmt.Sprintf("p%d", i)})
	}
	return out
}

// partitionMethod sets the partitioning method and its columns or function.
func (b *tableBuilder) partitionMethod(m *ast.PartitionMethod) error {
	p := b.Table.Partitioning
	p.Method, p.Linear = PartitionMethod(m.Tp.String()), m.Linear
	if m.Expr != nil {
		return b.partitionFunction(m.Expr)
	}
	if m.Tp != ast.PartitionTypeKey {
		p.Method += " COLUMNS"
	}
	if m.KeyAlgorithm != nil {
		p.OldKeyHash = m.KeyAlgorithm.Type == 1
		b.Warnings = append(b.Warnings, Warning{Code: CodeNoEffect, Message: "ALGORITHM of PARTITION BY KEY has no effect in Scree"})
	}
	if len(m.ColumnNames) > maxPartitionColumns {
		return NewError(mysql.ErrTooManyPartitionFuncFields, "list of partition fields")
	}
	if len(m.ColumnNames) == 0 {
		p.Implicit = true
		return nil // the primary key may still change; see resolveImplicitKey
	}
	for _, name := range m.ColumnNames {
		col := b.Table.Column(name.Name.L)
		switch {
		case col == nil:
			return NewError(mysql.ErrFieldNotFoundPart)
		case slices.Contains(p.Columns, col.ID):
			return NewError(mysql.ErrSameNamePartitionField, col.Name)
		}
		p.Columns = append(p.Columns, col.ID)
	}
	return nil
}

// resolveImplicitKey sets the columns of KEY (): those of the primary key, or else of the first unique index whose columns are all
// NOT NULL.
func (t *Table) resolveImplicitKey() error {
	p := t.Partitioning
	if !p.Implicit {
		return nil
	}
	p.Columns = nil
	best := slices.IndexFunc(t.Indexes, func(ix *Index) bool { return ix.Primary })
	if best < 0 {
		best = slices.IndexFunc(t.Indexes, func(ix *Index) bool {
			return ix.Unique && !slices.ContainsFunc(ix.Columns, func(c IndexColumn) bool {
				return t.Columns[c.Offset].Type.Flag&column.FlagNotNull == 0
			})
		})
	}
	if best < 0 {
		return NewError(mysql.ErrFieldNotFoundPart)
	}
	for _, c := range t.Indexes[best].Columns {
		p.Columns = append(p.Columns, t.Columns[c.Offset].ID)
	}
	return nil
}

// definePartitions builds partitions from their definitions.
func (b *tableBuilder) definePartitions(defs []*ast.PartitionDefinition) ([]*Partition, error) {
	out := make([]*Partition, len(defs))
	for i, def := range defs {
		if err := CheckNameOr(def.Name.O, mysql.ErrWrongPartitionName); err != nil {
			return nil, err
		}
		p := &Partition{Name: def.Name.O}
		for _, o := range def.Options {
			switch o.Tp {
			case ast.TableOptionComment:
				p.Comment = o.StrValue
			case ast.TableOptionPlacementPolicy:
				p.Placement = PolicyOption(o.StrValue)
			default:
				if err := b.otherOption(o); err != nil {
					return nil, err
				}
			}
		}
		var err error
		if p.Values, err = b.partitionValues(def); err != nil {
			return nil, err
		}
		if p.Sub, err = b.defineSubpartitions(def.Sub); err != nil {
			return nil, err
		}
		out[i] = p
	}
	return out, b.Table.checkYearBounds(out)
}

func (b *tableBuilder) partitionValues(def *ast.PartitionDefinition) ([]PartitionValues, error) {
	var tuples [][]ast.ExprNode
	p := b.Table.Partitioning
	switch clause := def.Clause.(type) {
	case *ast.PartitionDefinitionClauseLessThan:
		if !p.IsRange() {
			return nil, NewError(mysql.ErrPartitionWrongValues, "RANGE", "LESS THAN")
		}
		tuples = [][]ast.ExprNode{clause.Exprs}
	case *ast.PartitionDefinitionClauseIn:
		if !p.IsList() {
			return nil, NewError(mysql.ErrPartitionWrongValues, "LIST", "IN")
		}
		tuples = clause.Values
	default:
		switch {
		case p.IsRange():
			return nil, NewError(mysql.ErrPartitionRequiresValues, "RANGE", "LESS THAN")
		case p.IsList():
			return nil, NewError(mysql.ErrPartitionRequiresValues, "LIST", "IN")
		}
	}
	out := make([]PartitionValues, len(tuples))
	for i, exprs := range tuples {
		values, err := b.partitionTuple(def.Name.O, exprs)
		if err != nil {
			return nil, err
		}
		out[i] = values
	}
	return out, nil
}

func (b *tableBuilder) partitionTuple(name string, exprs []ast.ExprNode) (PartitionValues, error) {
	types := b.Table.partitionTypes()
	if len(exprs) != len(types) {
		if b.Table.Partitioning.Method == PartitionByRange {
			return nil, NewError(mysql.ErrTooManyValues, "RANGE")
		}
		return nil, NewError(mysql.ErrPartitionColumnList)
	}
	byFunction := b.Table.Partitioning.Method == PartitionByRange || b.Table.Partitioning.Method == PartitionByList
	out := make(PartitionValues, len(exprs))
	for i, e := range exprs {
		switch e.(type) {
		case *ast.MaxValueExpr:
			out[i].Max = true
			continue
		case *ast.DefaultExpr:
			return nil, NotSupported("a DEFAULT partition")
		}
		lit, err := literalOf(e)
		switch {
		case err != nil:
			return nil, NewError(mysql.ErrWrongExprInPartitionFunc)
		case lit.kind == literalNull && b.Table.Partitioning.IsRange():
			return nil, NewError(mysql.ErrNullInValuesLessThan)
		case lit.kind == literalNull:
			out[i].Null = true
			continue
		}
		if byFunction {
			if lit.kind != literalNumber || !isIntegerText(lit.text) {
				return nil, NewError(mysql.ErrValuesIsNotIntType, name)
			}
			out[i].Text = lit.text
			continue
		}
		ft := types[i]
		text := lit.textFor(ft)
		if (lit.kind == literalNumber) != isNumber(ft.Tp) && lit.kind != literalBits || isNumber(ft.Tp) && !isIntegerText(text) {
			return nil, NewError(mysql.ErrWrongTypeColumnValue)
		}
		if _, err := ParseText(ft, text); err != nil {
			return nil, NewError(mysql.ErrWrongTypeColumnValue)
		}
		if !utf8.ValidString(text) {
			return nil, NotSupported("invalid UTF-8 in a partition definition")
		}
		out[i].Text = text
	}
	return out, nil
}

// isIntegerText reports whether s is a signed or unsigned 64-bit integer.
func isIntegerText(s string) bool {
	_, err := parseWholeNumber(s)
	return err == nil
}

// checkPartitioning validates the partitioning against the table's final definition.
func (t *Table) checkPartitioning() error {
	if t.Partitioning == nil {
		return nil
	}
	if len(t.ForeignKeys) > 0 || len(t.ReferencedBy) > 0 {
		return errPartitionedForeignKey()
	}
	if len(t.Fulltext) > 0 {
		return NewError(mysql.ErrTableCantHandleFt)
	}
	if t.anyColumn(isGeometryColumn) {
		return NewError(mysql.ErrCheckNotImplemented, "GEOMETRY")
	}
	if len(t.Arrays) > 0 {
		return NotSupported("multi-valued indexes of partitioned tables")
	}
	if err := t.resolveImplicitKey(); err != nil {
		return err
	}
	if err := t.checkPartitionColumns(); err != nil {
		return err
	}
	if err := t.checkPartitions(); err != nil {
		return err
	}
	return t.checkSubpartitions()
}

// checkPartitionColumns checks the types of the partitioning columns, and that all unique indexes have them.
func (t *Table) checkPartitionColumns() error {
	for _, off := range t.PartitionColumns() {
		if err := t.checkPartitionColumn(t.Columns[off]); err != nil {
			return err
		}
	}
	return t.checkPartitionKeys()
}

// errPartitionedForeignKey returns ER_FOREIGN_KEY_ON_PARTITIONED with MySQL 8's message.
func errPartitionedForeignKey() error {
	return sqlerr.Errorf(mysql.ErrForeignKeyOnPartitioned, "Foreign keys are not yet supported in conjunction with partitioning")
}

func (t *Table) checkPartitionColumn(c *Column) error {
	p := t.Partitioning
	blob := isBlob(c.Type) || c.Type.Tp == column.TypeJSON
	allowed := true
	switch {
	case p.Function != "":
		_, err := t.partitionFunctionType()
		return err
	case blob:
		return NewError(mysql.ErrBlobFieldInPartFunc)
	case column.IsVector(c.Type):
		allowed = false
	case p.Method == PartitionByKey:
	case p.Method == PartitionByRangeColumns || p.Method == PartitionByListColumns:
		switch c.Type.Tp {
		case column.TypeDate, column.TypeDatetime, column.TypeDuration, column.TypeVarchar, column.TypeString, column.TypeVarString:
		default:
			allowed = isIntegerType(c.Type.Tp)
		}
	default:
		allowed = isIntegerType(c.Type.Tp) || c.Type.Tp == column.TypeYear || c.Type.Tp == column.TypeBit
	}
	if !allowed {
		return NewError(mysql.ErrFieldTypeNotAllowedAsPartitionField, c.Name)
	}
	return nil
}

// checkPartitionKeys rejects unique indexes that lack a partitioning column. Indexes are local, so uniqueness can be enforced only
// within a partition.
func (t *Table) checkPartitionKeys() error {
	for _, ix := range t.Indexes {
		if !ix.Unique {
			continue
		}
		for _, off := range t.PartitionColumns() {
			if slices.ContainsFunc(ix.Columns, func(p IndexColumn) bool { return p.isWhole(off) }) {
				continue
			}
			kind := "UNIQUE INDEX"
			if ix.Primary {
				kind = "PRIMARY KEY"
			}
			return &mysql.SQLError{Code: mysql.ErrUniqueKeyNeedAllFieldsInPf, State: mysql.DefaultMySQLState,
				Message: fmt.Sprintf("A %s must include all columns in the table's partitioning function "+
					"(prefixed columns are not considered).", kind)}
		}
	}
	return nil
}

// checkPartitions checks that partition names are unique, RANGE bounds increase, and LIST values are distinct.
func (t *Table) checkPartitions() error {
	p := t.Partitioning
	if len(p.Partitions) > maxPartitions {
		return NewError(mysql.ErrTooManyPartitions)
	}
	seen := make(map[string]bool, len(p.Partitions))
	for i, x := range p.Partitions {
		folded := strings.ToLower(strings.ToUpper(x.Name)) // the same for equal names, and for a few others
		if seen[folded] && p.Find(x.Name) != i {
			return NewError(mysql.ErrSameNamePartition, x.Name)
		}
		seen[folded] = true
		if p.Method == PartitionByRange && x.Values[0][0].Max && i < len(p.Partitions)-1 {
			return NewError(mysql.ErrPartitionMaxvalue)
		}
	}
	if err := t.checkPartitionDomain(); err != nil {
		return err
	}
	return t.compilePartitions().checkOrder()
}

// checkOrder checks that RANGE bounds increase, and that LIST values are distinct.
func (k *partitionKeys) checkOrder() error {
	if k.err != nil {
		return NewError(mysql.ErrWrongTypeColumnValue)
	}
	for i := 1; i < len(k.bounds); i++ {
		if string(k.bounds[i-1]) >= string(k.bounds[i]) {
			return NewError(mysql.ErrRangeNotIncreasing)
		}
	}
	for i := 1; i < len(k.listed); i++ {
		if string(k.listed[i-1].key) == string(k.listed[i].key) {
			return NewError(mysql.ErrMultipleDefConstInListPart)
		}
	}
	return nil
}

// checkPartitionDomain rejects RANGE and LIST values outside the signed or unsigned range of the partitioning function or column.
func (t *Table) checkPartitionDomain() error {
	p := t.Partitioning
	if p.Method != PartitionByRange && p.Method != PartitionByList {
		return nil
	}
	unsigned := column.IsUnsigned(t.Columns[t.PartitionColumns()[0]].Type)
	if p.Function != "" {
		var err error
		if unsigned, err = t.partitionFunctionType(); err != nil {
			return err
		}
	}
	for _, x := range p.Partitions {
		for _, v := range x.Values {
			d, err := parseWholeNumber(v[0].Text)
			if v[0].Max || v[0].Null {
				continue
			}
			if err != nil || !unsigned && d.Int64() < 0 && v[0].Text[0] != '-' || unsigned && v[0].Text[0] == '-' {
				return NewError(mysql.ErrPartitionConstDomain)
			}
		}
	}
	return nil
}
