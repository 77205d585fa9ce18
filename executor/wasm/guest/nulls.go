package guest

import "slices"

// nullSkipper calls a scalar function with only the rows that have no NULL argument. It reuses its buffers.
type nullSkipper struct {
	rows   []int
	args   []Column
	result Result
}

func (s *nullSkipper) run(call func([]Column, *Result) error, args []Column, out *Result) error {
	if !slices.ContainsFunc(args, func(c Column) bool { return c.validity != nil }) {
		return call(args, out)
	}
	s.rows = s.rows[:0]
	for row := range out.rows {
		if anyNull(args, row) {
			out.SetNull(row)
		} else {
			s.rows = append(s.rows, row)
		}
	}
	s.args = slices.Grow(s.args[:0], len(args))[:len(args)]
	for i := range args {
		s.args[i].gather(&args[i], s.rows)
	}
	s.result.reset(out.typ, len(s.rows))
	if err := call(s.args, &s.result); err != nil {
		return err
	}
	if out.typ.hasOffsets() {
		s.result.skipTo(len(s.rows))
	}
	for k, row := range s.rows {
		switch {
		case s.result.IsNull(k):
			out.SetNull(row)
		case out.typ.hasOffsets():
			out.SetBytes(row, s.result.Bytes(k))
		default:
			out.Int64s()[row] = s.result.Int64s()[k]
		}
	}
	return nil
}

// gather makes c the given rows of src, none of which is NULL.
func (c *Column) gather(src *Column, rows []int) {
	*c = Column{typ: src.typ, rows: len(rows), offsets: append(c.offsets[:0], 0), data: c.data[:0]}
	for _, row := range rows {
		if c.typ.hasOffsets() {
			c.data = append(c.data, src.Bytes(row)...)
			c.offsets = append(c.offsets, uint32(len(c.data)))
		} else {
			c.data = append(c.data, src.data[8*row:][:8]...)
		}
	}
}
