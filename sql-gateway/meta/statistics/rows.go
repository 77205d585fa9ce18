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
	// storedRowsMax and storedBytesMax limit the row sample that is stored with the statistics.
	storedRowsMax  = 2048
	storedBytesMax = 128 << 10
)

// Rows is a uniform random sample of a table's rows. It captures correlations between columns, such as a city determining its
// country.
//
// The exported fields are immutable, so Rows is safe for concurrent use. Concurrent calls of Read may each decode the sample; the
// last result is cached.
type Rows struct {
	Count int `json:"count"`
	// Columns are the ids of the sampled columns.
	Columns []int64 `json:"columns"`
	// Data holds the values row by row, in the encoding that the stores send.
	Data []byte `json:"data"`

	decoded atomic.Pointer[decodedRows]
}

// decodedRows is a sample decoded with the column types of one version of the table.
type decodedRows struct {
	version any
	columns map[int64]arrow.Array
	err     error
}

// Read returns the sampled columns by id. types returns the column types of a version of the table. The result is cached until Read
// is called with another version.
func (r *Rows) Read(version any, types func() map[int64]*tipb.FieldType) (map[int64]arrow.Array, error) {
	read := r.decoded.Load()
	if read == nil || read.version != version {
		columns, err := r.decode(types())
		read = &decodedRows{version, columns, err}
		r.decoded.Store(read)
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

// sampledRow is a row from a region's sample. Its weight is the number of table rows that it represents.
type sampledRow struct {
	values [][]byte
	weight float64
}

// downsample picks the rows to store by systematic sampling: at equal distances of cumulative weight.
func downsample(columns []*tipb.ColumnInfo, rows []sampledRow) *Rows {
	out := &Rows{}
	for _, c := range columns {
		out.Columns = append(out.Columns, c.ColumnId)
	}
	all, bytes := 0.0, 0
	for _, r := range rows {
		all += r.weight
		for _, v := range r.values[:len(columns)] {
			bytes += len(v)
		}
	}
	if all == 0 || len(columns) == 0 {
		return nil
	}
	most := min(storedRowsMax, len(rows))
	if average := bytes / len(rows); average*most > storedBytesMax {
		most = max(storedBytesMax/average, 1)
	}
	step := all / float64(most)
	next, passed := step/2, 0.0
	for _, r := range rows {
		if passed += r.weight; passed < next {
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
