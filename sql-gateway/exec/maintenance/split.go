package maintenance

import (
	"context"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strconv"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
	"github.com/scree-db/scree/sql-gateway/exec/show"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/placement"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// splitRegionsMax bounds the regions that one SPLIT TABLE makes.
const splitRegionsMax = 1000

// Split runs SPLIT TABLE t BETWEEN (low) AND (high) REGIONS n, and SPLIT TABLE t BY (v), (v) .... A value is a row ID, or the
// first columns of a clustered primary key.
type Split struct {
	Client *kvclient.Client
	// Placement scatters the new regions. If it is nil, they stay where they are.
	Placement placement.Driver
	// Plan and Vars are those of the statement's session.
	Plan *bind.Context
	Vars sysvar.Values
	// Eval evaluates an expression that references no columns.
	Eval func(ast.ExprNode) (datum.Datum, *tipb.FieldType, error)
}

// Run splits the table, and reports how many regions were made and scattered.
func (s Split) Run(ctx context.Context, stmt *ast.SplitRegionStmt) (*show.Result, error) {
	if stmt.IndexName.L != "" || len(stmt.PartitionNames) > 0 || stmt.SplitSyntaxOpt != nil && stmt.SplitSyntaxOpt.HasPartition {
		return nil, sqlerr.NotSupported("SPLIT of an index or a partition")
	}
	g, err := s.Plan.PermanentTable(stmt.Table, privilege.Use{Need: account.Alter, Rule: privilege.WholeTable})
	if err != nil {
		return nil, err
	}
	def := g.Table
	if err := requireBaseTable(def); err != nil {
		return nil, err
	}
	if def.Partitioning != nil {
		return nil, sqlerr.NotSupported("SPLIT of a partitioned table")
	}
	handles, err := s.handles(def, stmt.SplitOpt)
	if err != nil {
		return nil, err
	}
	keys := make([][]byte, len(handles))
	for i, h := range handles {
		keys[i] = tablekey.AppendRecordKey(nil, def.ID, h)
	}
	regions, made, err := s.Client.SplitRegions(ctx, keys)
	if err != nil {
		return nil, err
	}
	arrived, err := s.scatter(ctx, regions, def.ID)
	if err != nil {
		return nil, err
	}
	t := show.NewResult("#TOTAL_SPLIT_REGION", "~SCATTER_FINISH_RATIO")
	t.Add(int64(made), math.Trunc(100*float64(arrived)/float64(max(len(regions), 1)))/100)
	return t, nil
}

// CopyRegions gives the records of the target table the region boundaries of the source table, and scatters the new regions. The
// boundaries come from the client's region cache. The caller must have refreshed it by a full scan of the source's records.
func (s Split) CopyRegions(ctx context.Context, source, target int64) error {
	parts, err := s.Client.Tasks(ctx, s.Client.NewBackoff(), []kvclient.KeyRange{kvclient.KeyRange(tablekey.RecordRange(source))})
	if err != nil || len(parts) < 2 {
		return err
	}
	keys := make([][]byte, len(parts)-1)
	for i, p := range parts[1:] {
		keys[i] = append(tablekey.AppendTablePrefix(nil, target), p.Ranges[0].Start[tablekey.TablePrefixLen:]...)
	}
	regions, _, err := s.Client.SplitRegions(ctx, keys)
	if err != nil {
		return err
	}
	_, err = s.scatter(ctx, regions, target)
	return err
}

// scatter spreads the regions of a table over the stores, and waits as the variables say.
func (s Split) scatter(ctx context.Context, regions []uint64, table int64) (arrived int, err error) {
	if s.Placement == nil {
		return 0, nil
	}
	var wait time.Duration
	if s.Vars.On("tidb_wait_split_region_finish") {
		wait = s.Vars.Seconds("tidb_wait_split_region_timeout")
	}
	return placement.Scatter(ctx, s.Placement, regions, strconv.FormatInt(table, 10), wait)
}

// handles returns the encoded handles at which to split.
func (s Split) handles(def *schema.Table, o *ast.SplitOption) (out [][]byte, err error) {
	if len(o.ValueLists) > splitRegionsMax {
		return nil, sqlerr.Errorf(mysql.ErrUnknown, "Split table into %d regions at most", splitRegionsMax)
	}
	lists := o.ValueLists
	if len(lists) == 0 {
		lists = [][]ast.ExprNode{o.Lower, o.Upper}
	}
	out = make([][]byte, len(lists))
	for i, list := range lists {
		if len(list) == 0 || len(list) > max(len(def.HandleColumns()), 1) {
			return nil, mysql.NewErr(mysql.ErrWrongValueCountOnRow, i+1)
		}
		if out[i], err = s.handle(def, list); err != nil {
			return nil, err
		}
	}
	if len(o.ValueLists) > 0 {
		return out, nil
	}
	return interpolateKeys(out[0], out[1], o.Num)
}

// interpolateKeys returns the keys that divide [low, high) into n equal parts. It reads keys as big-endian numbers.
func interpolateKeys(low, high []byte, n int64) (keys [][]byte, err error) {
	if n < 1 || n > splitRegionsMax {
		return nil, sqlerr.Errorf(mysql.ErrUnknown, "Split table region num %d is out of range [1, %d]", n, splitRegionsMax)
	}
	size := max(len(low), len(high))
	number := func(key []byte) *big.Int {
		return new(big.Int).SetBytes(slices.Concat(key, make([]byte, size-len(key))))
	}
	at, step := number(low), number(high)
	if step.Sub(step, at).Quo(step, big.NewInt(n)).Sign() <= 0 {
		return nil, sqlerr.Errorf(mysql.ErrUnknown,
			"Split table region lower value should be less than the upper value by at least the region num")
	}
	for range n - 1 {
		keys = append(keys, at.Add(at, step).FillBytes(make([]byte, size)))
	}
	return keys, nil
}

// handle encodes a handle, or the first columns of one.
func (s Split) handle(def *schema.Table, list []ast.ExprNode) (key []byte, err error) {
	if !def.CommonHandle {
		h, err := s.intHandle(list[0])
		return tablekey.IntHandle(h), err
	}
	for i, offset := range def.HandleColumns()[:len(list)] {
		c := def.Columns[offset]
		d, err := s.storedValue(c, list[i])
		if err != nil {
			return nil, err
		}
		if key, err = datum.AppendKey(key, d, c.Type); err != nil {
			return nil, err
		}
	}
	return key, nil
}

// storedValue returns the value that an INSERT of node would store in a column, in strict mode.
func (s Split) storedValue(c *schema.Column, node ast.ExprNode) (datum.Datum, error) {
	f, err := convert.NewField(c)
	if err != nil {
		return datum.Datum{}, err
	}
	val, ft, err := s.Eval(convert.AssignedExpr(&f, node))
	if err != nil {
		return datum.Datum{}, err
	}
	d, err := convert.New(s.Plan.Expr, s.Plan.Vars, true).Assign(&f, val, ft)
	if err != nil || c.Type.Tp != column.TypeTimestamp {
		return d, err
	}
	utc, err := d.Time().UTC(s.Plan.Expr.Location, d.ComesAgain())
	return datum.NewTime(utc), err
}

func (s Split) intHandle(node ast.ExprNode) (int64, error) {
	val, ft, err := s.Eval(node)
	if err != nil {
		return 0, err
	}
	text := ""
	if !val.IsNull() {
		text = string(val.AppendText(nil, ft))
	}
	if u, uerr := strconv.ParseUint(text, 10, 64); uerr == nil && u > math.MaxInt64 {
		return int64(u), nil // of an unsigned key
	}
	h, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0, sysvar.WrongValue("SPLIT TABLE", fmt.Sprintf("%q", text))
	}
	return h, nil
}
