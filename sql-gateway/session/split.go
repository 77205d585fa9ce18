package session

import (
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/exec/show"
	"github.com/scree-db/scree/sql-gateway/meta/placement"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
)

// splitRegionsMax bounds the regions that one SPLIT TABLE makes.
const splitRegionsMax = 1000

// split is SPLIT TABLE t BETWEEN (low) AND (high) REGIONS n, and SPLIT TABLE t BY (v), (v) ..., for tables whose rows have
// integers for handles.
type split struct{ *execution }

func (e split) run(stmt *ast.SplitRegionStmt) (*result, error) {
	if stmt.IndexName.L != "" || len(stmt.PartitionNames) > 0 || stmt.SplitSyntaxOpt != nil && stmt.SplitSyntaxOpt.HasPartition {
		return nil, errNotSupported("SPLIT of an index or a partition")
	}
	db := stmt.Table.Schema.O
	if db == "" {
		db = e.s.db
	}
	def, err := e.s.txn.Schema().Table(db, stmt.Table.Name.O)
	if err != nil {
		return nil, err
	}
	if def.Virtual || def.View != nil {
		return nil, errCode(mysql.ErrWrongObject, def.DB, def.Name, "BASE TABLE")
	}
	if def.Partitioning != nil {
		return nil, errNotSupported("SPLIT of a partitioned table")
	}
	if def.CommonHandle {
		return nil, errNotSupported("SPLIT TABLE without an integer primary key")
	}
	handles, err := e.handles(stmt.SplitOpt)
	if err != nil {
		return nil, err
	}
	keys := make([][]byte, len(handles))
	for i, h := range handles {
		keys[i] = tablekey.AppendRecordKey(nil, def.ID, tablekey.IntHandle(h))
	}
	regions, made, err := e.s.srv.client.SplitRegions(e.ctx, keys)
	if err != nil {
		return nil, err
	}
	arrived, err := e.scatter(regions, def.ID)
	if err != nil {
		return nil, err
	}
	t := show.NewResult("#TOTAL_SPLIT_REGION", "~SCATTER_FINISH_RATIO")
	t.Add(int64(made), math.Trunc(100*float64(arrived)/float64(max(len(regions), 1)))/100)
	return memoryResult(t)
}

// scatter spreads the regions of a table over the stores, and waits as the variables say.
func (e split) scatter(regions []uint64, table int64) (arrived int, err error) {
	if e.s.srv.cfg.Placement == nil {
		return 0, nil
	}
	var wait time.Duration
	if e.s.vars.On("tidb_wait_split_region_finish") {
		wait = e.s.vars.Seconds("tidb_wait_split_region_timeout")
	}
	return placement.Scatter(e.ctx, e.s.srv.cfg.Placement, regions, strconv.FormatInt(table, 10), wait)
}

// handles are where to split.
func (e split) handles(o *ast.SplitOption) ([]int64, error) {
	if len(o.ValueLists) > 0 {
		return e.listed(o.ValueLists)
	}
	low, err := e.handle(o.Lower)
	if err != nil {
		return nil, err
	}
	high, err := e.handle(o.Upper)
	if err != nil {
		return nil, err
	}
	if o.Num < 1 || o.Num > splitRegionsMax {
		return nil, sqlError(mysql.ErrUnknown, "Split table region num %d is out of range [1, %d]", o.Num, splitRegionsMax)
	}
	width := uint64(high) - uint64(low)
	if high <= low || width/uint64(o.Num) < 1 {
		return nil, sqlError(mysql.ErrUnknown, "Split table region lower value %d should be less than the upper value %d by at least the region num", low, high)
	}
	step := width / uint64(o.Num)
	var out []int64
	for i := uint64(1); i < uint64(o.Num); i++ {
		out = append(out, int64(uint64(low)+i*step))
	}
	return out, nil
}

func (e split) listed(lists [][]ast.ExprNode) ([]int64, error) {
	if len(lists) > splitRegionsMax {
		return nil, sqlError(mysql.ErrUnknown, "Split table into %d regions at most", splitRegionsMax)
	}
	var out []int64
	for _, list := range lists {
		h, err := e.handle(list)
		if err != nil {
			return nil, err
		}
		out = append(out, h)
	}
	return out, nil
}

// handle is the integer that a list of one expression is.
func (e split) handle(list []ast.ExprNode) (int64, error) {
	if len(list) != 1 {
		return 0, sqlError(mysql.ErrWrongValueCountOnRow, "Column count doesn't match value count at row 1")
	}
	text, null, err := evaluator(e).valueText(list[0])
	if err != nil {
		return 0, err
	}
	if u, uerr := strconv.ParseUint(text, 10, 64); uerr == nil && u > math.MaxInt64 {
		return int64(u), nil // of an unsigned key
	}
	h, err := strconv.ParseInt(text, 10, 64)
	if err != nil || null {
		return 0, sysvar.WrongValue("SPLIT TABLE", fmt.Sprintf("%q", text))
	}
	return h, nil
}
