package dml

import (
	"errors"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/planner"
)

// partitions finds the partition of each row of a target. The target makes keys for one partition at a time: that of the row whose handle
// was encoded last.
type partitions struct {
	tg       *target
	columns  []int
	virtual  bool  // rows do not have all of them
	function *rule // nil: the columns decide
	rules    rules // that evaluate it
	values   []datum.Datum
	key      []byte
	// selected are those that the statement's PARTITION clause names; nil: all.
	selected []bool
	at       int // of the present partition, -1: none yet
	prefixes []keyPrefixes
	// delta counts the rows of partitions; nil: nobody wants to know.
	delta map[int64]int64
}

// keyPrefixes are what the keys of a partition begin with.
type keyPrefixes struct {
	record  []byte
	indexes [][]byte
}

func newPartitions(tg *target) (*partitions, error) {
	if tg.table.Partitioning == nil {
		return nil, nil
	}
	tg.indexes = ownIndexes(tg.indexes) // whose prefixes change from row to row
	p := &partitions{tg: tg, columns: tg.table.PartitionColumns(), at: -1, prefixes: make([]keyPrefixes, len(tg.table.Partitioning.Partitions))}
	for _, c := range p.columns {
		p.virtual = p.virtual || tg.fields[c].IsVirtual()
	}
	f, err := planner.PartitionFunction(tg.table)
	if err != nil || f == nil {
		return p, err
	}
	p.function, p.rules.tg = &rule{RowExpr: f, ctx: everySession(tg.env.Plan.Expr), utc: true}, tg
	return p, nil
}

func ownIndexes(shared []*index) []*index {
	own := make([]*index, len(shared))
	for i, ix := range shared {
		c := *ix
		own[i] = &c
	}
	return own
}

// choose restricts a statement to the partitions that it names.
func (tg *target) choose(names []ast.CIStr) (err error) {
	if len(names) == 0 {
		return nil
	}
	selected, err := planner.SelectPartitions(tg.table, names)
	if err == nil {
		tg.partitions.selected = selected
	}
	return err
}

// misplaced is the error of a row that belongs to none of the partitions, which IGNORE makes a warning; nil for others.
func misplaced(err error) *value.Error {
	var e *value.Error
	if errors.As(err, &e) && (e.Code == mysql.ErrNoPartitionForGivenValue || e.Code == mysql.ErrRowDoesNotMatchGivenPartitionSet) {
		return e
	}
	return nil
}

// enter has the target make keys for the partition of a row.
func (p *partitions) enter(r []datum.Datum) error {
	at, err := p.locate(r)
	if err != nil {
		return err
	}
	if p.selected != nil && !p.selected[at] {
		return value.Errorf(mysql.ErrRowDoesNotMatchGivenPartitionSet, "Found a row not matching the given partition set")
	}
	p.goTo(at)
	return nil
}

func (p *partitions) goTo(at int) {
	if at == p.at {
		return
	}
	p.at = at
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

// locate is the place of a row's partition.
func (p *partitions) locate(r []datum.Datum) (at int, err error) {
	if p.virtual {
		if err := p.tg.readVirtual(r); err != nil {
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

// evaluate computes the function of a row.
func (p *partitions) evaluate(r []datum.Datum) error {
	arr, err := p.rules.eval(p.function, [][]datum.Datum{r})
	if err != nil {
		return err
	}
	p.values = append(p.values, datum.FromColumn(arr, 0, p.function.compiled.Type()))
	return nil
}

// noPartition is error 1526 for the values looked for last.
func (p *partitions) noPartition() error {
	text := "from column_list"
	if len(p.values) == 1 && !p.tg.table.Partitioning.Method.ByColumns() {
		text = string(appendEntryText(nil, p.values[0], p.tg.fields[p.columns[0]].ft))
		if p.function != nil {
			text = string(appendEntryText(nil, p.values[0], p.function.compiled.Type()))
		}
	}
	return value.Errorf(mysql.ErrNoPartitionForGivenValue, "Table has no partition for value %s", text)
}

// dropMisplaced leaves out the rows of an INSERT IGNORE that have no partition.
func (in *inserter) dropMisplaced() error {
	if in.tg.partitions == nil || !in.env.ignores {
		return nil
	}
	var bad []int
	for i, r := range in.rows {
		if err := in.tg.partitions.enter(r); err != nil {
			e := misplaced(err)
			if e == nil {
				return err
			}
			in.env.Plan.Expr.Warnings.Add(e)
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

// staying are the changes of an UPDATE IGNORE but for those whose new rows have no partition.
func (tg *target) staying(changes []change) ([]change, error) {
	if tg.partitions == nil || !tg.env.ignores {
		return changes, nil
	}
	var bad []int
	for i := range changes {
		if err := tg.partitions.enter(changes[i].now); err != nil {
			e := misplaced(err)
			if e == nil {
				return nil, err
			}
			tg.env.Plan.Expr.Warnings.Add(e)
			bad = append(bad, i)
		}
	}
	return dropAt(changes, bad), nil
}

// count notes that a partition has n rows more, by the record key of one.
func (p *partitions) count(record []byte, n int64) {
	if p == nil || p.delta == nil {
		return
	}
	if id, err := tablekey.DecodeIntHandle(record[1:tablekey.TablePrefixLen]); err == nil {
		p.delta[id] += n
	}
}

// countIn has a statement's result tell how many rows each partition has gained.
func (tg *target) countIn(res *Result) {
	if tg.partitions != nil {
		tg.partitions.delta = res.RowDelta
	}
}

// besideEntry is the key of the record that an index entry leads to: both are in one partition.
func (tg *target) besideEntry(entry, handle []byte) []byte {
	b := append(tg.mem.take(), entry[:tablekey.TablePrefixLen]...)
	return tg.mem.keep(append(append(b, tg.prefix[tablekey.TablePrefixLen:]...), handle...))
}
