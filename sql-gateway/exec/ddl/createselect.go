package ddl

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// createSelect executes CREATE TABLE ... SELECT. The table becomes visible to other sessions only after its rows are committed.
func (s *Statement) createSelect(ctx context.Context, stmt *ast.CreateTableStmt) (wire.OK, error) {
	if stmt.TemporaryKeyword != ast.TemporaryNone {
		return wire.OK{}, schema.NotSupported("global temporary tables")
	}
	if err := s.Txn.Commit(ctx); err != nil {
		return wire.OK{}, err
	}
	c := s.Catalog
	if c.Current().Entry(stmt.Table.Schema.O, stmt.Table.Name.O) != nil {
		return wire.OK{}, s.tableExists(stmt)
	}
	columns, err := s.queryColumns(stmt.Select)
	if err != nil {
		return wire.OK{}, err
	}
	t, warnings, err := c.PrepareTable(ctx, stmt, schema.Model{Selected: columns})
	if err != nil {
		return wire.OK{}, err
	}
	s.warn(warnings)
	ok, err := s.insertSelected(stmt, columns, t)
	if err == nil {
		err = s.Txn.Commit(ctx)
	}
	if err == nil {
		if err = c.PublishTable(ctx, t); err == nil || kvutil.IsUndetermined(err) {
			// If the outcome is undetermined, the table may exist, so its rows must stay. If it does not exist, they are deleted
			// together with this gateway's other reservations.
			return ok, err
		}
	}
	s.Txn.Rollback()
	c.AbandonTable(ctx, t)
	if e := new(mysql.SQLError); errors.As(err, &e) && e.Code == mysql.ErrTableExists { // another session created it first
		err = s.tableExists(stmt)
	}
	return wire.OK{}, err
}

// tableExists returns the error for an existing table. With IF NOT EXISTS, it adds a note and returns nil.
func (s *Statement) tableExists(stmt *ast.CreateTableStmt) error {
	err := schema.NewError(mysql.ErrTableExists, stmt.Table.Name.O)
	if !stmt.IfNotExists {
		return err
	}
	s.Warn(schema.NoteOf(err))
	return nil
}

// queryColumns returns the column definitions of a table that is created from query.
func (s *Statement) queryColumns(query ast.ResultSetNode) ([]*schema.Column, error) {
	p, err := s.Plan(query, nil)
	if err != nil {
		return nil, err
	}
	out := make([]*schema.Column, len(p.Fields))
	for i, f := range p.Fields {
		out[i] = columnFor(f)
		if err := s.recollateSystemText(f, out[i].Type); err != nil {
			return nil, err
		}
	}
	return out, checkDistinct(out)
}

// recollateSystemText gives the copy of a system table's text column the default collation. The copy is
// an ordinary column, so the system table's collation would conflict with that of the other tables. A binary one does not.
func (s *Statement) recollateSystemText(f logical.Field, ft *tipb.FieldType) error {
	if f.Origin == nil || !f.Origin.Virtual || !schema.HasCollation(ft) || value.IsBinary(ft.Collate) {
		return nil
	}
	co, err := schema.DefaultCollation(ft.Charset, s.Vars.Text)
	if err == nil {
		ft.Collate = -int32(co.ID)
	}
	return err
}

// checkDistinct rejects two columns with the same name.
func checkDistinct(columns []*schema.Column) error {
	seen := make(map[string]bool, len(columns))
	for _, c := range columns {
		name := strings.ToLower(c.Name)
		if seen[name] {
			return schema.NewError(mysql.ErrDupFieldName, c.Name)
		}
		seen[name] = true
	}
	return nil
}

// columnFor returns the definition of the column that stores query field f. If f refers directly to a table column, the definition
// is a copy of that column without its key flags. AUTO_INCREMENT columns and columns of virtual tables are not copied.
func columnFor(f logical.Field) *schema.Column {
	f.Type = cmp.Or(f.Declared, f.Type)
	col := &schema.Column{Name: f.Name, Type: storedType(f.Type)}
	if f.Origin != nil && !f.Origin.Virtual && f.OrigName != "" {
		like := *f.Origin.Column(f.OrigName)
		if like.Type.Tp == column.TypeLongLong && f.Type.Tp == column.TypeLongLong {
			col.Type.Tp, col.Type.Flen = column.TypeLongLong, like.Type.Flen // a display width does not limit a column's values
		}
		if !like.IsAutoIncrement() {
			like.Name, like.Type = f.Name, col.Type
			return &like
		}
	}
	if col.Type.Flag&column.FlagNotNull != 0 {
		col.Default, col.HasDefault = zeroText(col.Type)
	}
	return col
}

// zeroText returns the default value that MySQL gives to a column created from a NOT NULL expression.
func zeroText(ft *tipb.FieldType) (text string, ok bool) {
	switch ft.Tp {
	case column.TypeTiny, column.TypeShort, column.TypeInt24, column.TypeLong, column.TypeLongLong,
		column.TypeDouble, column.TypeFloat:
		return "0", true
	case column.TypeDecimal:
		return strconv.FormatFloat(0, 'f', int(ft.Decimal), 64), true
	case column.TypeVarchar:
		return "", true
	}
	return "", false
}

// Maximum lengths, in characters, of VARCHAR, TEXT and MEDIUMTEXT. Longer strings need the next larger type.
const (
	varcharMax   = 65535 / 4
	textMax      = 1 << 16 / 4
	mediumMax    = 1 << 24 / 4
	intDigitsMax = 10 // width of an INT, including its sign
)

// storedType returns the column type that stores the values of an expression of type from.
func storedType(from *tipb.FieldType) *tipb.FieldType {
	ft := *from
	ft.Flag &= column.FlagNotNull | column.FlagUnsigned | uint32(mysql.ZerofillFlag) | column.FlagBinary
	switch ft.Tp {
	case column.TypeNull:
		ft.Tp, ft.Flen, ft.Charset, ft.Collate = column.TypeVarchar, 0, "binary", -mysql.BinaryDefaultCollationID
	case column.TypeLongLong:
		if scalar.DisplayLen(from) < intDigitsMax {
			ft.Tp = column.TypeLong
		}
		ft.Flen = -1
	case column.TypeVarchar, column.TypeVarString:
		switch {
		case ft.Flen >= 0 && ft.Flen <= varcharMax:
			ft.Tp = column.TypeVarchar
		case ft.Flen >= 0 && ft.Flen < textMax:
			ft.Tp = column.TypeBlob
		case ft.Flen >= 0 && ft.Flen < mediumMax:
			ft.Tp = column.TypeMedBlob
		default:
			ft.Tp = column.TypeLongBlob
		}
		if ft.Tp != column.TypeVarchar {
			ft.Flen = -1
		}
	}
	return &ft
}

// insertSelected inserts the rows of the statement's SELECT into the new table t. The SELECT does not see t, so it may read
// a permanent or temporary table of the same name.
func (s *Statement) insertSelected(stmt *ast.CreateTableStmt, columns []*schema.Column, t *schema.Table) (wire.OK, error) {
	insert := &ast.InsertStmt{
		Table:     insertInto(unlistedName(t)),
		Select:    stmt.Select,
		IsReplace: stmt.OnDuplicate == ast.OnDuplicateKeyHandlingReplace,
		IgnoreErr: stmt.OnDuplicate == ast.OnDuplicateKeyHandlingIgnore,
	}
	for _, c := range columns {
		insert.Columns = append(insert.Columns, &ast.ColumnName{Name: ast.NewCIStr(c.Name)})
	}
	return s.Insert(Insert{InsertStmt: insert, Unlisted: t, Unpublished: !schema.IsTemporary(t.ID)})
}

func unlistedName(t *schema.Table) *ast.TableName {
	return &ast.TableName{Schema: ast.NewCIStr(t.DB), Name: ast.NewCIStr(UnlistedName)}
}

func insertInto(name *ast.TableName) *ast.TableRefsClause {
	return &ast.TableRefsClause{TableRefs: &ast.Join{Left: &ast.TableSource{Source: name}}}
}
