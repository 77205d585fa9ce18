package filescan

import (
	"bytes"
	"encoding/gob"
	"errors"
	"fmt"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/internal/files/parquet"
)

// Task is a scan of some splits.
type Task struct {
	Splits []Split
	// Planned counts what describing and planning have read and skipped.
	Planned Counts

	spec *scanSpec
}

// Split is a row group, a whole Parquet file, or the records of a text that begin about from Start to End.
type Split struct {
	File       File
	Start, End int64
	// Bytes and Rows estimate what it takes to read.
	Bytes, Rows int64

	footer *footer
	group  *rowGroup
}

// Fields returns the types of the columns.
func (t *Task) Fields() []*tipb.FieldType { return t.spec.fields }

// Bytes estimates the bytes that the task reads.
func (t *Task) Bytes() (n int64) {
	for i := range t.Splits {
		n += t.Splits[i].Bytes
	}
	return n
}

// Rows estimates the rows that the task returns.
func (t *Task) Rows() (n int64) {
	for i := range t.Splits {
		n += t.Splits[i].Rows
	}
	return n
}

// Divide returns at most n tasks of similar size that have the rows of t, in their order. None is empty.
func (t *Task) Divide(n int) (tasks []*Task) {
	weight := func(s *Split) float64 { return float64(s.Bytes + s.Rows + 1) }
	total, sum, first := float64(t.Bytes()+t.Rows())+float64(len(t.Splits)), 0.0, 0
	for i := range t.Splits {
		sum += weight(&t.Splits[i])
		last := i == len(t.Splits)-1
		if last || len(tasks) < n-1 && sum+weight(&t.Splits[i+1])/2 >= total*float64(len(tasks)+1)/float64(n) {
			tasks, first = append(tasks, &Task{Splits: t.Splits[first : i+1 : i+1], spec: t.spec}), i+1
		}
	}
	return tasks
}

// wireVersion begins a serialized task. It changes with the meaning of any field, including those of tabular.Rule.
const wireVersion = 2

type wireTask struct {
	Spec               *scanSpec
	Fields, Conditions [][]byte
	Schemas            [][]byte
	Splits             []wireSplit
}

type wireSplit struct {
	Split Split
	// Schema is an index in Schemas, and Chunks has the needed chunks of a row group by their leaves. Group is nil for other splits.
	Schema int
	Group  *rowGroup
	Chunks map[int]parquet.Chunk
}

// Marshal serializes the task, with the credentials of its URLs.
func (t *Task) Marshal() (_ []byte, err error) {
	w := wireTask{Spec: t.spec}
	if w.Fields, err = marshalAll(t.spec.fields); err != nil {
		return nil, err
	}
	if w.Conditions, err = marshalAll(t.spec.conditions); err != nil {
		return nil, err
	}
	var last *boundFile
	for i := range t.Splits {
		s := &t.Splits[i]
		if w.Splits = append(w.Splits, wireSplit{Split: *s}); s.group == nil {
			continue
		}
		if last == nil || last.footer != s.footer {
			schema, err := s.footer.file.Schema()
			if err == nil {
				last, err = t.spec.bindParquet(&s.File, s.footer, nil)
			}
			if w.Schemas = append(w.Schemas, schema); err != nil {
				return nil, err
			}
		}
		own := &w.Splits[i]
		own.Schema, own.Chunks = len(w.Schemas)-1, make(map[int]parquet.Chunk)
		own.Group = &rowGroup{parquet.Group{Rows: s.group.Rows}, s.group.First}
		for _, leaf := range last.leaves() {
			own.Chunks[leaf] = s.group.Chunks[leaf]
		}
	}
	out := bytes.NewBuffer([]byte{wireVersion})
	err = gob.NewEncoder(out).Encode(&w)
	return out.Bytes(), err
}

func marshalAll[M interface{ Marshal() ([]byte, error) }](messages []M) (all [][]byte, err error) {
	all = make([][]byte, len(messages))
	for i := 0; i < len(all) && err == nil; i++ {
		all[i], err = messages[i].Marshal()
	}
	return all, err
}

func unmarshalAll[T any, M interface {
	*T
	Unmarshal([]byte) error
}](all [][]byte) (messages []M, err error) {
	for i := 0; i < len(all) && err == nil; i++ {
		messages = append(messages, new(T))
		err = messages[i].Unmarshal(all[i])
	}
	return messages, err
}

var errTask = errors.New("the scan of files is malformed, or from another version")

// Unmarshal decodes a result of Marshal. The caller must have checked that it comes from a gateway.
func Unmarshal(data []byte) (_ *Task, err error) {
	var w wireTask
	if len(data) == 0 || data[0] != wireVersion || gob.NewDecoder(bytes.NewReader(data[1:])).Decode(&w) != nil || w.Spec == nil {
		return nil, errTask
	}
	s := w.Spec
	if s.settings, err = parseOptions(s.Format, s.Options); err != nil {
		return nil, err
	}
	if s.fields, err = unmarshalAll[tipb.FieldType](w.Fields); err == nil {
		s.conditions, err = unmarshalAll[tipb.Expr](w.Conditions)
	}
	invalid := func(c scanColumn) bool {
		return c.Origin.Role == stored && uint(c.Origin.Source) >= uint(len(s.Sources)) || fieldOf(c.Origin.Rule.Type) == nil
	}
	if err != nil || len(s.fields) != len(s.Columns) || s.RangeBytes <= 0 ||
		slices.ContainsFunc(slices.Concat(s.Columns, s.Checked), invalid) {
		return nil, errTask
	}
	t, footers := &Task{spec: s}, make([]*footer, len(w.Schemas))
	for _, own := range w.Splits {
		if own.Group != nil {
			if err := own.restoreGroup(w.Schemas, footers, s.settings); err != nil {
				return nil, fmt.Errorf("%w: %w", errTask, err)
			}
		}
		t.Splits = append(t.Splits, own.Split)
	}
	return t, nil
}

func (w *wireSplit) restoreGroup(schemas [][]byte, footers []*footer, s *settings) error {
	if uint(w.Schema) >= uint(len(schemas)) {
		return errors.New("a schema is missing")
	}
	if footers[w.Schema] == nil {
		file, err := parquet.OpenSchema(schemas[w.Schema])
		if err == nil {
			footers[w.Schema], err = newFooter(&w.Split.File, file, s)
		}
		if err != nil {
			return err
		}
	}
	w.Split.footer, w.Split.group = footers[w.Schema], w.Group
	w.Group.Chunks = make([]parquet.Chunk, len(w.Split.footer.file.Leaves))
	for leaf, chunk := range w.Chunks {
		if uint(leaf) >= uint(len(w.Group.Chunks)) || chunk.Start < 0 || chunk.Size < 0 || chunk.Size > w.Split.File.Size-chunk.Start {
			return errors.New("a column is outside its file")
		}
		w.Group.Chunks[leaf] = chunk
	}
	return nil
}
