package directplan

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/dagjson"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Check compares the scans of a DAG request with the schema, and describes each difference. Stores do not know the schema: they
// return NULL for an unknown column, and decode a value as whatever type the request declares.
func Check(tables *schema.Snapshot, doc *dagjson.Document) (problems []string) {
	c := &checker{tables: tables}
	for i, e := range doc.DAG.Executors {
		c.at = fmt.Sprintf("dag.executors[%d]", i)
		c.executor(e)
	}
	for i, r := range doc.Ranges {
		c.at = fmt.Sprintf("ranges[%d]", i)
		within := func(keys tablekey.Range) bool {
			return bytes.Compare(r.Start, keys.Start) >= 0 && len(r.End) > 0 && bytes.Compare(r.End, keys.End) <= 0
		}
		if len(c.scanned) > 0 && !slices.ContainsFunc(c.scanned, within) {
			c.report("", "%x to %x is not within a scanned table or index", r.Start, r.End)
		}
	}
	return c.problems
}

type checker struct {
	tables   *schema.Snapshot
	at       string
	scanned  []tablekey.Range
	problems []string
}

func (c *checker) report(field, format string, args ...any) {
	c.problems = append(c.problems, c.at+field+": "+fmt.Sprintf(format, args...))
}

func (c *checker) executor(e *tipb.Executor) {
	switch {
	case e == nil || executor.IsKeyValueScan(e):
	case e.TblScan != nil:
		c.tableScan(e.TblScan)
	case e.IdxScan != nil:
		c.indexScan(e.IdxScan)
	default:
		for _, child := range executor.Children(e) {
			c.executor(child)
		}
	}
}

// table finds a table by its ID or that of a partition.
func (c *checker) table(field string, id int64) *schema.Table {
	found := c.tables.ByID(id)
	if found == nil {
		c.tables.SomeTable(func(t *schema.Table) bool {
			if slices.Contains(t.PhysicalIDs(), id) {
				found = t
			}
			return found != nil
		})
	}
	if found == nil {
		c.report(field+".tableId", "no table has the ID %d", id)
	}
	return found
}

func (c *checker) tableScan(scan *tipb.TableScan) {
	t := c.table(".tblScan", scan.TableId)
	if t == nil {
		return
	}
	for _, id := range t.PhysicalIDs() {
		c.scanned = append(c.scanned, tablekey.RecordRange(id))
	}
	c.columns(".tblScan", t, scan.Columns, scan.PrimaryColumnIds)
}

func (c *checker) indexScan(scan *tipb.IndexScan) {
	t := c.table(".idxScan", scan.TableId)
	if t == nil {
		return
	}
	at := slices.IndexFunc(t.Indexes, func(ix *schema.Index) bool { return ix.ID == scan.IndexId && !ix.Clustered })
	if at < 0 {
		c.report(".idxScan.indexId", "%s.%s has no ordinary index with the ID %d", t.DB, t.Name, scan.IndexId)
		return
	}
	if t.IsOutdated(t.Indexes[at]) {
		c.report(".idxScan.indexId", "index %s awaits a migration: see scree ctl upgrade", t.Indexes[at].Name)
	}
	for _, id := range t.PhysicalIDs() {
		c.scanned = append(c.scanned, tablekey.IndexRange(id, scan.IndexId))
	}
	for i, part := range t.Indexes[at].Columns {
		if want := t.Columns[part.Offset]; i >= len(scan.Columns) || scan.Columns[i].GetColumnId() != want.ID {
			c.report(fmt.Sprintf(".idxScan.columns[%d]", i), "want column %d (%s), the next part of the index", want.ID, want.Name)
		}
	}
	c.columns(".idxScan", t, scan.Columns, scan.PrimaryColumnIds)
}

func (c *checker) columns(field string, t *schema.Table, columns []*tipb.ColumnInfo, primary []int64) {
	if want := t.PrimaryIDs(); !slices.Equal(primary, want) {
		c.report(field+".primaryColumnIds", "got %v, want %v", primary, want)
	}
	for i, got := range columns {
		at := fmt.Sprintf("%s.columns[%d]", field, i)
		if got.GetColumnId() < 0 { // the row ID or the partition ID
			continue
		}
		offset := slices.IndexFunc(t.Columns, func(col *schema.Column) bool { return col.ID == got.GetColumnId() })
		switch {
		case offset < 0:
			c.report(at+".columnId", "%s.%s has no column %d; it has %s", t.DB, t.Name, got.GetColumnId(), columnList(t))
		case field == ".tblScan" && t.Columns[offset].IsVirtual():
			c.report(at+".columnId", "%s is a virtual generated column, which is not stored", t.Columns[offset].Name)
		default:
			c.column(at, t.Columns[offset], got, t.ColumnInfo(offset))
		}
	}
}

func columnList(t *schema.Table) string {
	var list []string
	for _, col := range t.Named() {
		list = append(list, fmt.Sprintf("%d (%s)", col.ID, col.Name))
	}
	return strings.Join(list, ", ")
}

// column reports the declarations that would change the values that a scan returns.
func (c *checker) column(at string, col *schema.Column, got, want *tipb.ColumnInfo) {
	differs := func(field string, got, want any) {
		c.report(at+"."+field, "got %v, want %v for %s, which is %s", got, want, col.Name, strings.ToUpper(schema.TypeName(col.Type)))
	}
	if typeFamily(got.Tp) != typeFamily(want.Tp) {
		differs("tp", got.Tp, want.Tp)
		return
	}
	family := typeFamily(want.Tp)
	if family == column.TypeLongLong && (got.Flag^want.Flag)&column.FlagUnsigned != 0 {
		differs("flag", got.Flag, want.Flag)
	}
	if family == column.TypeDecimal && got.ColumnLen < want.ColumnLen {
		differs("columnLen", got.ColumnLen, want.ColumnLen)
	}
	if family == column.TypeDecimal && got.Decimal != want.Decimal {
		differs("decimal", got.Decimal, want.Decimal)
	}
	if !slices.Equal(got.Elems, want.Elems) {
		differs("elems", got.Elems, want.Elems)
	}
	if got.PkHandle != want.PkHandle {
		differs("pkHandle", got.PkHandle, want.PkHandle)
	}
	if !bytes.Equal(got.DefaultVal, want.DefaultVal) && len(want.DefaultVal) > 0 {
		differs("defaultVal", base64.StdEncoding.EncodeToString(got.DefaultVal), base64.StdEncoding.EncodeToString(want.DefaultVal))
	}
}

// typeFamily maps the types that are stored and decoded alike to one of them. A TIMESTAMP may be read as a DATETIME in UTC.
func typeFamily(tp int32) int32 {
	switch tp {
	case column.TypeTiny, column.TypeShort, column.TypeInt24, column.TypeLong:
		return column.TypeLongLong
	case column.TypeVarString, column.TypeString, column.TypeTinyBlob, column.TypeBlob, column.TypeMedBlob, column.TypeLongBlob:
		return column.TypeVarchar
	case column.TypeTimestamp:
		return column.TypeDatetime
	default:
		return tp
	}
}
