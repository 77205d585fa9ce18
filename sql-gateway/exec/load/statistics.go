package load

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/codec/row"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/analyze"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
)

// recordSample is a block sample of the records that a load ingests, from which it computes the table's statistics. Like ANALYZE,
// it reads short runs of adjacent keys, and about statistics.ScanRowsMax rows at most.
//
// Each run draws a random priority. The sample always consists of all runs whose priority is below bound, which is lowered whenever
// the sample is too large. It is thus uniform, although the number of rows is not known in advance.
type recordSample struct {
	bytesMax int
	random   *rand.Rand
	bound    uint64
	runs     []*sampledRun // in the order of arrival
	current  *sampledRun   // nil while a run is skipped
	spare    *sampledRun
	seen     int64
	rows     int // of runs
	bytes    int
}

type sampledRun struct {
	kvbatch.Pairs
	priority uint64
}

const (
	runRows = 1024
	// The sample may take 1/sampleShare of the statement's memory, up to sampleBytesMax.
	sampleShare    = 8
	sampleBytesMax = 64 << 20
)

// newRecordSample has a fixed seed, so that loading the same file gives the same plans.
func newRecordSample(bytesMax int) *recordSample {
	return &recordSample{bytesMax: bytesMax, random: rand.New(rand.NewPCG(1, 0)), bound: math.MaxUint64}
}

// add offers the next record. s may be nil.
func (s *recordSample) add(key, val []byte) {
	if s == nil {
		return
	}
	if s.seen++; s.seen%runRows == 1 {
		s.startRun()
	}
	if s.current == nil {
		return
	}
	s.current.Append(key, val)
	s.rows, s.bytes = s.rows+1, s.bytes+len(key)+len(val)
	for s.rows > statistics.ScanRowsMax || s.bytes > s.bytesMax {
		s.dropRun()
	}
}

func (s *recordSample) startRun() {
	s.current = nil
	if priority := s.random.Uint64(); priority < s.bound {
		s.current, s.spare = cmp.Or(s.spare, new(sampledRun)), nil
		s.current.priority, s.runs = priority, append(s.runs, s.current)
	}
}

// dropRun removes the run with the highest priority.
func (s *recordSample) dropRun() {
	r := slices.MaxFunc(s.runs, func(a, b *sampledRun) int { return cmp.Compare(a.priority, b.priority) })
	s.runs = slices.DeleteFunc(s.runs, func(other *sampledRun) bool { return other == r })
	s.bound, s.rows, s.bytes = r.priority, s.rows-r.Len(), s.bytes-r.Bytes()
	if r == s.current {
		s.current = nil
	}
	r.Reset()
	s.spare = r
}

// statistics computes the statistics of t, which has exactly the records that were offered. It returns nil if s is nil, or if the
// rows are so large that too few of them fit in the sample.
func (s *recordSample) statistics(t *schema.Table) (*statistics.Table, error) {
	if s == nil {
		return nil, nil
	}
	subject := t.AnalyzeSubject(nil)
	subject.Rows, subject.Scanned = s.seen, int64(s.rows)
	isPartial := subject.Scanned < subject.Rows
	if len(subject.Columns) == 0 || isPartial && s.rows < statistics.SampleRows {
		return nil, nil
	}
	req := subject.Request(1)
	req.SampleSize, req.SampleRate = 0, new(float64(req.SampleSize)/float64(s.rows)) // no reservoir is needed for a known count
	part, err := s.analyze(subject, req, isPartial)
	if err != nil {
		return nil, err
	}
	collector := statistics.NewCollector(subject)
	if err := collector.Add(part); err != nil {
		return nil, err
	}
	stats := collector.Table()
	if long := t.LongSubject(s.seen); long != nil {
		sizes := statistics.NewSizes(long)
		if part, err = s.analyze(long, sizes.Request(1), false); err == nil {
			err = sizes.Add(part)
		}
		stats.LongBytes = sizes.PerRow()
	}
	return stats, err
}

// analyze answers an ANALYZE request for subject from the sample.
func (s *recordSample) analyze(
	subject *statistics.Subject, req *tipb.AnalyzeColumnsReq, isPartial bool,
) (*tipb.RowSampleCollector, error) {
	sampler := analyze.NewSampler(req, s.random.Uint64(), math.MaxInt)
	decoder, err := newRunDecoder(subject)
	if err != nil {
		return nil, err
	}
	if err := sampler.Use(decoder.types); err != nil {
		return nil, err
	}
	for half := range 2 {
		if half > 0 && isPartial {
			sampler.BeginHalf()
		}
		for i := half; i < len(s.runs); i += 2 {
			if err := decoder.addTo(sampler, &s.runs[i].Pairs); err != nil {
				return nil, fmt.Errorf("sampled records: %w", err)
			}
		}
	}
	return sampler.Result(float64(s.seen) / float64(s.rows)), nil
}

// runDecoder decodes the analyzed columns of records, with TIMESTAMPs in UTC.
type runDecoder struct {
	rows     *row.Decoder
	types    []*tipb.FieldType
	builders []*column.Builder
}

func newRunDecoder(subject *statistics.Subject) (d *runDecoder, err error) {
	d = new(runDecoder)
	var columns []row.Column
	for _, info := range subject.Columns {
		ft := executor.ColumnType(info)
		columns = append(columns, row.Column{ID: info.ColumnId, Type: ft, Default: info.DefaultVal, PKHandle: info.PkHandle})
		d.types, d.builders = append(d.types, ft), append(d.builders, column.NewBuilder(ft, runRows))
	}
	d.rows, err = row.NewDecoder(columns, subject.Primary, time.UTC)
	return d, err
}

func (d *runDecoder) addTo(sampler *analyze.Sampler, records *kvbatch.Pairs) error {
	b := column.Batch{Rows: records.Len(), Cols: make([]arrow.Array, len(d.builders))}
	if err := d.rows.Start(records); err != nil {
		return err
	}
	for i, out := range d.builders {
		out.Reset()
		if err := d.rows.Load(i, nil, out); err != nil {
			return err
		}
		b.Cols[i] = out.Array()
	}
	return sampler.Add(b)
}
