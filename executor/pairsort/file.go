package pairsort

import (
	"errors"
	"io"

	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/spill"
)

// fileTypes are the two columns of a spilled run: the key, and the value prefixed by a byte that is 1 if the pair is unique.

var fileTypes = []*tipb.FieldType{{Tp: column.TypeBlob}, {Tp: column.TypeBlob}}

// framesPerRun is the approximate number of batches in a spill file. A run needs the memory of one while it is read back, so the
// memory of a merge does not depend on the size of the runs.
const framesPerRun = 128

// spill writes the sorted run to a file.
func (r *run) spill(dir *spill.Dir) (err error) {
	w := dir.NewWriter(fileTypes)
	keys, values := column.NewBuilder(fileTypes[0], 0), column.NewBuilder(fileTypes[1], 0)
	var scratch []byte
	frameBytes := len(r.data) / framesPerRun
	for i, size := 0, 0; i < len(r.refs); i++ {
		key, value, unique := r.pair(r.refs[i])
		scratch = append(scratch[:0], 0)
		if unique {
			scratch[0] = 1
		}
		scratch = append(scratch, value...)
		keys.AppendBytes(key)
		values.AppendBytes(scratch)
		if size += len(key) + len(scratch); size < frameBytes && i+1 < len(r.refs) {
			continue
		}
		b := column.Batch{Rows: keys.Len()}
		b.Cols = append(b.Cols, keys.Array(), values.Array())
		if err := w.Write(b); err != nil {
			return errors.Join(err, w.Abort())
		}
		keys.Reset()
		values.Reset()
		size = 0
	}
	r.file, err = w.Finish()
	return err
}

// fileCursor reads a spilled run.
type fileCursor struct {
	r            *spill.Reader
	keys, values *array.Binary
	at           int
}

func (c *fileCursor) next() (key, value []byte, unique, ok bool, err error) {
	if c.keys == nil || c.at == c.keys.Len() {
		b, err := c.r.Next()
		if errors.Is(err, io.EOF) {
			return nil, nil, false, false, nil
		}
		if err != nil {
			return nil, nil, false, false, err
		}
		c.keys, c.values, c.at = b.Cols[0].(*array.Binary), b.Cols[1].(*array.Binary), 0
	}
	key, value = c.keys.Value(c.at), c.values.Value(c.at)
	c.at++
	return key, value[1:], value[0] != 0, true, nil
}

func (c *fileCursor) close() error { return c.r.Close() }
