package dml

import (
	"errors"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
)

// partitionRouter maps the rows of a target to their partitions. The target encodes keys for one partition at a time: the partition
// of the row whose handle was encoded last.
type partitionRouter struct {
	tg       *target
	columns  []int
	virtual  bool       // some partitioning column is virtual
	function *tableExpr // the partitioning expression; nil if the columns are used directly
	exprs    tableExprs // evaluates function
	values   []datum.Datum
	key      []byte
	// selected marks the partitions named in the statement's PARTITION clause. nil selects all.
	selected []bool
	current  int // index of the current partition, or -1 before the first row
	prefixes []keyPrefixes
	// delta receives the row count deltas by partition id, if it is not nil.
	delta map[int64]int64
}

// keyPrefixes holds the record and index key prefixes of a partition.
type keyPrefixes struct {
	record  []byte
	indexes [][]byte
}

func newPartitionRouter(tg *target) (*partitionRouter, error) {
	if tg.table.Partitioning == nil {
		return nil, nil
	}
	tg.indexes = cloneIndexes(tg.indexes) // switchTo modifies their prefixes
	p := &partitionRouter{
		tg: tg, columns: tg.table.PartitionColumns(), current: -1,
		prefixes: make([]keyPrefixes, len(tg.table.Partitioning.Partitions)),
	}
	for _, c := range p.columns {
		p.virtual = p.virtual || tg.fields[c].IsVirtual()
	}
	f, err := bind.PartitionFunction(tg.table)
	if err != nil || f == nil {
		return p, err
	}
	p.function, p.exprs.tg = &tableExpr{RowExpr: f.RowExpr, ctx: sessionIndependent(tg.env.Plan.Expr), utc: true}, tg
	return p, nil
}

func cloneIndexes(shared []*index) []*index {
	own := make([]*index, len(shared))
	for i, ix := range shared {
		c := *ix
		own[i] = &c
	}
	return own
}

// selectPartitions restricts the statement to the partitions in its PARTITION clause.
func (tg *target) selectPartitions(names []ast.CIStr) (err error) {
	if len(names) == 0 {
		return nil
	}
	selected, err := bind.SelectPartitions(tg.table, names)
	if err == nil {
		tg.partitions.selected = selected
	}
	return err
}

// noPartitionError returns err if it means that a row belongs to none of the selected partitions, and otherwise nil. IGNORE turns
// these errors into warnings.
func noPartitionError(err error) *value.Error {
	var e *value.Error
	if errors.As(err, &e) && (e.Code == mysql.ErrNoPartitionForGivenValue || e.Code == mysql.ErrRowDoesNotMatchGivenPartitionSet) {
		return e
	}
	return nil
}

// route makes the target encode keys for the partition of r.
func (p *partitionRouter) route(r []datum.Datum) error {
	at, err := p.locate(r)
	if err != nil {
		return err
	}
	if p.selected != nil && !p.selected[at] {
		return value.Errorf(mysql.ErrRowDoesNotMatchGivenPartitionSet, "Found a row not matching the given partition set")
	}
	p.switchTo(at)
	return nil
}

func (p *partitionRouter) switchTo(at int) {
	if at == p.current {
		return
	}
	p.current = at
	pre := &p.prefixes[at]
	if pre.record == nil {
		id := p.tg.table.Partitioning.Partitions[at].ID
		pre.record = tablekey.RecordPrefix(id)
		for _, ix := range p.tg.indexes {
			pre.indexes = append(pre.indexes, tablekey.IndexPrefix(id, ix.ID))
		}
	}
	p.tg.prefix = pre.record
	for i, ix := range p.tg.indexes {
		ix.prefix = pre.indexes[i]
	}
}

// locate returns the index of the partition that r belongs to.
func (p *partitionRouter) locate(r []datum.Datum) (at int, err error) {
	if p.virtual {
		if err := p.tg.computeVirtual(r); err != nil {
			return 0, err
		}
	}
	p.values = p.values[:0]
	if p.function != nil {
		err = p.evaluate(r)
	} else {
		for _, c := range p.columns {
			d, err := p.tg.stored(p.tg.fields[c], r[c])
			if err != nil {
				return 0, err
			}
			p.values = append(p.values, d)
		}
	}
	if err != nil {
		return 0, err
	}
	if p.key, err = p.tg.table.PartitionKey(p.key[:0], p.values); err != nil {
		return 0, err
	}
	if at = p.tg.table.Locate(p.key); at < 0 {
		return 0, p.noPartition()
	}
	return at, nil
}

// evaluate appends the value of the partitioning expression for r to p.values.
func (p *partitionRouter) evaluate(r []datum.Datum) error {
	arr, err := p.exprs.eval(p.function, [][]datum.Datum{r})
	if err != nil {
		return err
	}
	p.values = append(p.values, datum.FromColumn(arr, 0, p.function.compiled.Type()))
	return nil
}

// noPartition returns error 1526 for the values of the last call to locate.
func (p *partitionRouter) noPartition() error {
	text := "from column_list"
	if len(p.values) == 1 && !p.tg.table.Partitioning.Method.ByColumns() {
		text = string(appendEntryText(nil, p.values[0], p.tg.fields[p.columns[0]].ft))
		if p.function != nil {
			text = string(appendEntryText(nil, p.values[0], p.function.compiled.Type()))
		}
	}
	return value.Errorf(mysql.ErrNoPartitionForGivenValue, "Table has no partition for value %s", text)
}

// skipsUnroutable reports whether IGNORE skips r because it belongs to no selected partition, and adds the warning.
func (tg *target) skipsUnroutable(r []datum.Datum) (bool, error) {
	if tg.partitions == nil || !tg.env.ignores {
		return false, nil
	}
	err := tg.partitions.route(r)
	if e := noPartitionError(err); e != nil {
		tg.env.Plan.Expr.Warnings.Add(e)
		return true, nil
	}
	return false, err
}

// dropUnroutable removes the rows of an INSERT IGNORE that belong to no selected partition, with a warning for each.
func (in *inserter) dropUnroutable() error {
	if in.tg.partitions == nil || !in.env.ignores {
		return nil
	}
	var bad []int
	for i, r := range in.rows {
		if skips, err := in.tg.skipsUnroutable(r); err != nil {
			return err
		} else if skips {
			bad = append(bad, i)
		}
	}
	in.rows, in.numbered = dropAt(in.rows, bad), dropAt(in.numbered, bad)
	if len(in.source) > 0 {
		in.source = dropAt(in.source, bad)
	}
	in.copies += uint64(len(bad))
	return nil
}

// dropUnroutableChanges removes the changes of an UPDATE IGNORE whose new rows belong to no selected partition, with a warning for
// each.
func (tg *target) dropUnroutableChanges(changes []change) ([]change, error) {
	if tg.partitions == nil || !tg.env.ignores {
		return changes, nil
	}
	var bad []int
	for i := range changes {
		if skips, err := tg.skipsUnroutable(changes[i].now); err != nil {
			return nil, err
		} else if skips {
			bad = append(bad, i)
		}
	}
	return dropAt(changes, bad), nil
}

// addDelta adds n to the row count delta of the partition that a record key belongs to.
func (p *partitionRouter) addDelta(record []byte, n int64) {
	if p == nil || p.delta == nil {
		return
	}
	if id, err := tablekey.DecodeIntHandle(record[1:tablekey.TablePrefixLen]); err == nil {
		p.delta[id] += n
	}
}

// trackPartitionDeltas makes the target record the row count delta of each partition in res.
func (tg *target) trackPartitionDeltas(res *Result) {
	if tg.partitions != nil {
		tg.partitions.delta = res.deltas()
	}
}

// recordKeyForEntry returns the key of the record that an index entry points to. The record is in the same partition as the entry.
func (tg *target) recordKeyForEntry(entry, handle []byte) []byte {
	b := append(tg.mem.buffer(), entry[:tablekey.TablePrefixLen]...)
	return tg.mem.keep(append(append(b, tg.prefix[tablekey.TablePrefixLen:]...), handle...))
}
