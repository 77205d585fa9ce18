package expr

import (
	"bytes"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/value"
)

// searchFunctions look for strings in strings, by the collation.
func searchFunctions() functions {
	return functions{
		tipb.ScalarFuncSig_FindInSet:       {spec: "ss:i", bind: bindFindInSet},
		tipb.ScalarFuncSig_Instr:           {spec: "ss:i", bind: locateForm{binary: true, swapped: true}.bind},
		tipb.ScalarFuncSig_InstrUTF8:       {spec: "ss:i", bind: locateForm{swapped: true}.bind},
		tipb.ScalarFuncSig_Locate2Args:     {spec: "ss:i", bind: locateForm{binary: true}.bind},
		tipb.ScalarFuncSig_Locate2ArgsUTF8: {spec: "ss:i", bind: locateForm{}.bind},
		tipb.ScalarFuncSig_Locate3Args:     {spec: "ssi:i", bind: locateForm{binary: true}.bind},
		tipb.ScalarFuncSig_Locate3ArgsUTF8: {spec: "ssi:i", bind: locateForm{}.bind},
		tipb.ScalarFuncSig_FieldInt:        {spec: "ii*:i", nulls: true, bind: bindField},
		tipb.ScalarFuncSig_FieldReal:       {spec: "rr*:i", nulls: true, bind: bindField},
		tipb.ScalarFuncSig_FieldString:     {spec: "ss*:i", nulls: true, bind: bindField},
	}
}

// locateForm distinguishes INSTR(s, sub) from LOCATE(sub, s [, from]), and bytes from characters.
type locateForm struct{ binary, swapped bool }

func (l locateForm) bind(f *frame) (kernel, error) {
	c, err := newChars(foldRules{collation: f.collation()}, l.binary)
	if err != nil {
		return nil, err
	}
	run := eachRow(func(f *frame, i int) error {
		sub, s := f.a[0].str(i), f.a[1].str(i)
		if l.swapped {
			sub, s = s, sub
		}
		from := 0
		if len(f.a) == 3 {
			if from = f.count(2, i) - 1; from < 0 || from > runes(s, l.binary) {
				return f.setInt(i, 0)
			}
		}
		at := c.position(s[cutAt(s, from, l.binary):], sub)
		if at < 0 {
			return f.setInt(i, 0)
		}
		return f.setInt(i, from+at+1)
	})
	at := int(b2i(l.swapped))
	if sub, ok := constantText(f.nums[at]); ok {
		run = withPrefilter(run, 1-at, func() int64 { return 0 }, func() rowFilter { return c.substringFilter(sub) })
	}
	return run, nil
}

// bindFindInSet is the position of a string in a comma-separated list.
func bindFindInSet(f *frame) (kernel, error) {
	coll, err := f.collator()
	if err != nil {
		return nil, err
	}
	meter := &workMeter{ctx: f.ctx}
	return eachRow(func(f *frame, i int) error {
		s, list := f.a[0].str(i), f.a[1].str(i)
		if len(list) == 0 || bytes.IndexByte(s, ',') >= 0 {
			return f.setInt(i, 0)
		}
		for n := 1; ; n++ {
			if len(s) > shortPattern && !meter.spend(len(s)) {
				return meter.finish()
			}
			item, rest, more := bytes.Cut(list, []byte{','})
			if coll.Compare(s, item) == 0 && trailingSpaces(s) == trailingSpaces(item) {
				return f.setInt(i, n)
			}
			if !more {
				return f.setInt(i, 0)
			}
			list = rest
		}
	}), nil
}

// trailingSpaces counts spaces that most collations ignore, but not FIND_IN_SET.
func trailingSpaces(s []byte) int { return len(s) - len(value.TrimSpaces(s)) }

// bindField is the position of the first argument among the others; NULL is at none.
func bindField(f *frame) (kernel, error) {
	order, err := bindOrder(f, f.args[0], f.args[0]) // the spec gives all arguments one type, which is not decimal
	if err != nil {
		return nil, err
	}
	return eachRow(func(f *frame, i int) error {
		for k := 1; k < len(f.a) && !f.a[0].null(i); k++ {
			if !f.a[k].null(i) && order(f.a[0], f.a[k], i) == 0 {
				return f.setInt(i, k)
			}
		}
		return f.setInt(i, 0)
	}), nil
}
