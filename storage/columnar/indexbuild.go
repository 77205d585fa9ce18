package columnar

import (
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/storage/columnar/vectorindex"
)

const (
	// sampleBytesMax bounds the vectors from which centroids are computed, as does an eighth of Options.CacheMax.
	sampleBytesMax = 32 << 20
	// yieldVectors is the number of vectors between two calls of Pacer.Yield.
	yieldVectors = 256
)

// BuildIndex builds a vector index for the base of the segment that starts at the given key, or replaces it by one with new
// centroids. It does not read the row store, and does not hold up scans or changes. Its memory counts against Options.CacheMax.
func (s *Store) BuildIndex(ctx context.Context, start []byte, index VectorIndex, pacer Pacer) error {
	b, err := s.beginIndex(start, index.Column)
	if err != nil {
		return err
	}
	defer b.Close()
	v := b.views[0]
	schema, err := s.newSchema(start, []ColumnKey{index.Column})
	if err != nil {
		return err
	}
	dimensions, rows := column.Dimensions(schema.types[0]), int(v.g.blocks.total)
	if !column.IsVector(schema.types[0]) || dimensions == 0 {
		return fmt.Errorf("a vector index needs a column of the type VECTOR(n), not of type %d", schema.types[0].Tp)
	}
	sampleBytes := min(sampleBytesMax, s.opts.CacheMax/8)
	release, ok := s.cache.borrow(min(sampleBytes, int64(4*dimensions*rows)) + vectorindex.BuildBytes(dimensions, rows))
	if !ok {
		return fmt.Errorf("the vector index of %d rows does not fit in the columnar cache of %d bytes", rows, s.opts.CacheMax)
	}
	defer release()
	w := indexWriter{Build: b, ctx: ctx, pacer: pacer, g: v.g, c: v.columns[0]}
	for i := range w.c.blocks {
		rows -= int(w.c.blocks[i].zone.nulls)
	}
	trainer := vectorindex.NewTrainer(index.Metric, dimensions, rows, sampleBytes)
	if err := w.eachVector(func(vector []byte, _ uint32) { trainer.Add(vector) }); err != nil {
		return err
	}
	builder, err := trainer.Train(int(v.g.blocks.total), w.yield)
	if err != nil {
		return err
	}
	return w.write(index.Metric, builder, nil)
}

// beginIndex returns a build with a view of one column. It excludes no other build, because it replaces no segment.
func (s *Store) beginIndex(start []byte, key ColumnKey) (*Build, error) {
	r := newKeyRange(start, append(slices.Clip(start), 0))
	s.mu.Lock()
	defer s.mu.Unlock()
	found := s.between(r.lower, r.upper)
	if len(found) != 1 || found[0].columns[key] == nil {
		return nil, ErrBusy
	}
	return &Build{keyRange: found[0].keyRange, s: s, views: []*view{s.newView(found[0], []ColumnKey{key})}}, nil
}

// indexWriter writes an index of the column c of g's base.
type indexWriter struct {
	*Build
	ctx   context.Context
	pacer Pacer
	g     *segment
	c     *storedColumn
}

func (w *indexWriter) yield() error { return w.pacer.Yield(w.ctx) }

// eachVector visits the rows in order, with their offsets for a location. The vector of a NULL is empty.
func (w *indexWriter) eachVector(visit func(vector []byte, offset uint32)) error {
	var buf Buffer
	for block, info := range w.g.blocks.Blocks {
		raw, err := w.c.load(w.s.cache, block, false, &buf.raw)
		if err != nil {
			w.s.fail(w.g, err)
			return err
		}
		decoded, err := w.c.decode(raw, column.Bytes, info.Rows, &buf.base)
		if err != nil {
			w.s.fail(w.g, err)
			return err
		}
		h, vectors := readHeader(raw), column.Plain(decoded, &buf.Buffer, nil).(*array.Binary)
		isAddressable := h.encoding == encodingStrings && w.c.blocks[block].length == w.c.blocks[block].size
		for row := range h.rows {
			switch {
			case vectors.IsNull(row):
				visit(nil, locationNull)
			case isAddressable:
				visit(vectors.Value(row), uint32(len(raw)-padded(h.data)+vectors.ValueOffset(row)))
			default:
				visit(vectors.Value(row), locationUnknown)
			}
			if row%yieldVectors != 0 {
				continue
			}
			if err := w.yield(); err != nil {
				return err
			}
		}
	}
	return nil
}

// write adds all rows to the builder, and sets the result as the column's index. origins, if not nil, has for each row its number
// in the index that is being rebuilt, or -1.
func (w *indexWriter) write(metric vectorindex.Metric, builder *vectorindex.Builder, origins []int32) error {
	rows, row := w.g.blocks.total, 0
	data := binary.LittleEndian.AppendUint32(make([]byte, 4, indexHeaderBytes+rows*locationBytes), uint32(rows))
	err := w.eachVector(func(vector []byte, offset uint32) {
		data = binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(data, offset), crc32.Checksum(vector, castagnoli))
		if origins != nil && origins[row] >= 0 {
			builder.Copy(int(origins[row]))
		} else {
			builder.Add(vector)
		}
		row++
	})
	if err != nil {
		return err
	}
	data = builder.AppendTo(data)
	binary.LittleEndian.PutUint32(data, crc32.Checksum(data[4:], castagnoli))
	index, err := decodeIndex(data, rows)
	if err != nil {
		return err
	}
	out, err := w.newFileWriter(new(schema), false)
	if err != nil {
		return err
	}
	out.file.whole = make([]extent, 1)
	stale := index.IsStale()
	if err := out.write(data); err != nil { // a vfs.File may overwrite data
		return err
	}
	if err := out.reopen(); err != nil {
		return err
	}
	s := w.s
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return ErrBusy
	}
	s.setIndex(w.c, metric, &storedIndex{file: out.file, stale: stale})
	return nil
}

// carryIndexes gives an output of a merge the indexes of its inputs. It keeps their centroids, and the codes of unchanged rows.
// first is the number of rows in earlier outputs.
func (m *merger) carryIndexes(g *segment, first int64) error {
	for col, key := range m.schema.columns {
		for metric := range vectorindex.Metrics {
			from := slices.IndexFunc(m.views, func(v *view) bool { return v.columns[col].indexes[metric].Load() != nil })
			if from < 0 || g.blocks.total == 0 {
				continue
			}
			w := indexWriter{Build: m.Build, ctx: m.ctx, pacer: m.pacer, g: g, c: g.columns[key]}
			if err := w.carry(m.views[from], col, metric, m.origins(m.views[from])[first:]); err != nil {
				return err
			}
		}
	}
	return nil
}

// carry does nothing if memory is short. BuildIndex then provides the index later.
func (w *indexWriter) carry(from *view, col int, metric vectorindex.Metric, origins []int32) error {
	old, ok := from.loadIndex(col, metric, func(int64) bool { return false })
	if !ok {
		return nil
	}
	rows := int(w.g.blocks.total)
	release, ok := w.s.cache.borrow(vectorindex.BuildBytes(old.Dimensions(), rows))
	if !ok {
		return nil
	}
	defer release()
	return w.write(metric, old.Rebuild(rows), origins)
}

// origins returns for each merged row its number in the base of v, or -1.
func (m *merger) origins(v *view) (rows []int32) {
	starts := v.g.blocks.starts()
	for _, b := range m.blocks {
		b.patch.walk(func(from, to int32) {
			for row := from; row < to; row++ {
				if b.v == v {
					rows = append(rows, starts[b.patch.block]+row)
				} else {
					rows = append(rows, -1)
				}
			}
		}, func(int) { rows = append(rows, -1) })
	}
	return rows
}
