package statistics

import (
	"fmt"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
)

const (
	// keptRows and keptBytes bound the rows that statistics keep.
	keptRows  = 2048
	keptBytes = 128 << 10
)

// Rows is a sample of a table's rows: each is as likely in it as any other. It tells what columns say together, such as that a city is in one
// country.
type Rows struct {
	Count int `json:"count"`
	// Columns are the ids of the columns that the rows have.
	Columns []int64 `json:"columns"`
	// Data has the values of a row one after another, and row after row, as stores send them.
	Data []byte `json:"data"`

	read atomic.Pointer[readRows]
}

// readRows are the columns of a sample as those of a version of the table.
type readRows struct {
	version any
	columns map[int64]arrow.Array
	err     error
}

// Read gives the columns of the rows by id. types are those of a version of the table, for which the columns are read once.
func (r *Rows) Read(version any, types func() map[int64]*tipb.FieldType) (map[int64]arrow.Array, error) {
	read := r.read.Load()
	if read == nil || read.version != version {
		columns, err := r.decode(types())
		read = &readRows{version, columns, err}
		r.read.Store(read)
	}
	return read.columns, read.err
}

func (r *Rows) decode(types map[int64]*tipb.FieldType) (map[int64]arrow.Array, error) {
	builders := make([]*column.Builder, len(r.Columns))
	for i, id := range r.Columns {
		if ft := types[id]; ft != nil {
			builders[i] = column.NewBuilder(ft, r.Count)
		}
	}
	data := r.Data
	for range r.Count {
		for i, id := range r.Columns {
			if builders[i] == nil {
				rest, err := datum.Skip(data)
				if err != nil {
					return nil, fmt.Errorf("sampled row: %w", err)
				}
				data = rest
				continue
			}
			d, rest, err := datum.Decode(data)
			if err == nil {
				err = d.Of(types[id]).AppendTo(builders[i])
			}
			if err != nil {
				return nil, fmt.Errorf("sampled value of column %d: %w", id, err)
			}
			data = rest
		}
	}
	out := make(map[int64]arrow.Array, len(types))
	for i, id := range r.Columns {
		if builders[i] != nil {
			out[id] = builders[i].Detach()
		}
	}
	return out, nil
}

// sampledRow is a row of a region's sample, with how many rows it stands for.
type sampledRow struct {
	values [][]byte
	stands float64
}

// keepRows draws rows at equal distances among all that the samples stand for.
func keepRows(columns []*tipb.ColumnInfo, rows []sampledRow) *Rows {
	out := &Rows{}
	for _, c := range columns {
		out.Columns = append(out.Columns, c.ColumnId)
	}
	all, bytes := 0.0, 0
	for _, r := range rows {
		all += r.stands
		for _, v := range r.values[:len(columns)] {
			bytes += len(v)
		}
	}
	if all == 0 || len(columns) == 0 {
		return nil
	}
	most := min(keptRows, len(rows))
	if average := bytes / len(rows); average*most > keptBytes {
		most = max(keptBytes/average, 1)
	}
	step := all / float64(most)
	next, passed := step/2, 0.0
	for _, r := range rows {
		if passed += r.stands; passed < next {
			continue
		}
		for next <= passed {
			next += step
		}
		out.Count++
		for _, v := range r.values[:len(columns)] {
			out.Data = append(out.Data, v...)
		}
	}
	return out
}
