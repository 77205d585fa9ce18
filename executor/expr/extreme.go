package expr

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// extremeFunctions has GREATEST, LEAST and INTERVAL.
func extremeFunctions() functions {
	out := functions{
		tipb.ScalarFuncSig_IntervalInt:             {spec: "ii*:i", nulls: true, bind: bindInterval},
		tipb.ScalarFuncSig_IntervalReal:            {spec: "rr*:i", nulls: true, bind: bindInterval},
		tipb.ScalarFuncSig_GreatestCmpStringAsTime: {spec: "s*:s", row: textTimeRow(1, column.TypeDatetime)},
		tipb.ScalarFuncSig_LeastCmpStringAsTime:    {spec: "s*:s", row: textTimeRow(-1, column.TypeDatetime)},
		tipb.ScalarFuncSig_GreatestCmpStringAsDate: {spec: "s*:s", row: textTimeRow(1, column.TypeDate)},
		tipb.ScalarFuncSig_LeastCmpStringAsDate:    {spec: "s*:s", row: textTimeRow(-1, column.TypeDate)},
	}
	types := map[string]string{"Int": "i", "Real": "r", "Decimal": "d", "String": "s", "Time": "t", "Date": "t", "Duration": "u"}
	for name, sign := range map[string]int{"Greatest": 1, "Least": -1} {
		bind := func(f *frame) (kernel, error) { return bindExtreme(f, sign) }
		for typ, letter := range types {
			addNamed(out, name+typ, function{spec: letter + letter + "*:" + letter, cheap: true, bind: bind})
		}
	}
	return out
}

// bindExtreme picks the greatest (sign 1) or least (-1) argument.
func bindExtreme(f *frame, sign int) (kernel, error) {
	if len(f.args) == 2 && evalType(f.args[0]) == etTime {
		return extremeOfTimes(sign), nil
	}
	orders := make(map[[2]int]orderFn)
	for j := range f.args {
		for k := range j {
			order, err := bindOrder(f, f.args[j], f.args[k])
			if err != nil {
				return nil, err
			}
			orders[[2]int{j, k}] = order
			if evalType(f.args[j]) != etDecimal {
				return eachRow(extremeRow(sign, func(int, int) orderFn { return order })), nil
			}
		}
	}
	return eachRow(extremeRow(sign, func(j, k int) orderFn { return orders[[2]int{j, k}] })), nil
}

// extremeOfTimes is the kernel for two times.
//
//go:noinline
func extremeOfTimes(sign int) kernel {
	return func(f *frame, rows rowset) error {
		a, b, out := f.a[0], f.a[1], f.out.i64
		for k := range rows.len() {
			if i := rows.at(k); sign > 0 {
				out[i] = int64(max(a.time(i), b.time(i)))
			} else {
				out[i] = int64(min(a.time(i), b.time(i)))
			}
		}
		return nil
	}
}

func extremeRow(sign int, order func(j, k int) orderFn) rowFn {
	return func(f *frame, i int) error {
		best := 0
		for j := 1; j < len(f.a); j++ {
			if order(j, best)(f.a[j], f.a[best], i)*sign > 0 {
				best = j
			}
		}
		return f.putCopy(i, f.a[best])
	}
}

// textTimeRow compares texts as times and gives the best one as text; what is no time makes NULL.
func textTimeRow(sign int, typ byte) rowFn {
	return func(f *frame, i int) error {
		var best value.Time
		for k, a := range f.a {
			t, err := value.ParseTime(a.str(i), typ, value.MaxFsp, f.ctx.zone(), f.ctx.timeMode())
			if err != nil {
				return f.nullTime(i, badDatetime(a.str(i)))
			}
			if k == 0 || t > best && sign > 0 || t < best && sign < 0 {
				best = t
			}
		}
		return f.putAppended(i, best.Append(f.out.data, typ, textFsp(best.Micro())))
	}
}

// bindInterval is INTERVAL(x, a, b, ...): how many of the list stand before the first that is greater than x; -1 for NULL.
func bindInterval(f *frame) (kernel, error) {
	order, err := bindOrder(f, f.args[0], f.args[0]) // the spec gives all arguments one type, which is not decimal
	if err != nil {
		return nil, err
	}
	return eachRow(func(f *frame, i int) error {
		if f.a[0].null(i) {
			return f.setInt(i, -1)
		}
		n := 1
		for n < len(f.a) && (f.a[n].null(i) || order(f.a[0], f.a[n], i) >= 0) {
			n++
		}
		return f.setInt(i, n-1)
	}), nil
}
