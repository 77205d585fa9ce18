package expr

import (
	"bytes"
	"strconv"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// reportFunctions write numbers and bits for people.
func reportFunctions() functions {
	return functions{
		tipb.ScalarFuncSig_Format:           {spec: "xi:s", build: buildFormat},
		tipb.ScalarFuncSig_FormatWithLocale: {spec: "xis:s", build: buildFormat},
		tipb.ScalarFuncSig_ExportSet3Arg:    {spec: "iss:s", row: exportSetRow},
		tipb.ScalarFuncSig_ExportSet4Arg:    {spec: "isss:s", row: exportSetRow},
		tipb.ScalarFuncSig_ExportSet5Arg:    {spec: "isssi:s", row: exportSetRow},
		tipb.ScalarFuncSig_OctString:        {spec: "s:s", row: octStringRow},
		tipb.ScalarFuncSig_GetFormat:        {spec: "ss:s", row: getFormatRow},
		tipb.ScalarFuncSig_Timestamp1Arg:    {spec: "s:t", row: castStringAsTime},
		tipb.ScalarFuncSig_Timestamp2Args:   {spec: "ss:t", row: timestamp2Row},
		tipb.ScalarFuncSig_TimestampAdd:     {spec: "sit:s", row: timestampAddRow},
		tipb.ScalarFuncSig_Time:             {spec: "s:u", row: castStringAsDuration},
	}
}

// formatScaleMax is the largest number of decimals that FORMAT writes.
const formatScaleMax = 30

// buildFormat is FORMAT(x, decimals) of a decimal or a real.
func buildFormat(s *callSite) (_ node, err error) {
	switch evalType(s.args[0].typ()) {
	case etDecimal:
		return s.rowCall(func(f *frame, i int) error { return f.format(i, f.a[0].dec(i)) }, s.args)
	case etInt:
		return s.rowCall(func(f *frame, i int) error { return f.format(i, f.a[0].intAsDecimal(i)) }, s.args)
	case etReal:
		return s.rowCall(func(f *frame, i int) error {
			return f.group(i, value.AppendFixedFloat(nil, f.a[0].real(i), min(f.count(1, i), formatScaleMax)))
		}, s.args)
	}
	if s.args[0], err = coerce(s.args[0], etString); err != nil {
		return nil, err
	}
	return s.rowCall(func(f *frame, i int) error {
		d, _, err := value.ParseDecimal(f.a[0].str(i))
		if err != nil {
			return f.setNull(i)
		}
		return f.format(i, d)
	}, s.args)
}

func (f *frame) format(i int, d value.Decimal) error {
	return f.group(i, d.Rescale(min(f.count(1, i), formatScaleMax)).Append(nil))
}

// group stores a number with separators between groups of digits.
func (f *frame) group(i int, text []byte) error {
	style, out := f.style(i), f.out.data
	if text[0] == '-' {
		out = append(out, '-')
		text = text[1:]
	}
	whole, frac, _ := bytes.Cut(text, []byte{'.'})
	for k, c := range whole {
		if k > 0 && style.separated(len(whole)-k) {
			out = append(out, style.separator...)
		}
		out = append(out, c)
	}
	if len(frac) > 0 {
		out = append(append(out, style.point...), frac...)
	}
	return f.putAppended(i, out)
}

// exportSetRow writes one word for each bit that is set and another for each that is not, the lowest first.
func exportSetRow(f *frame, i int) error {
	bits, on, off := f.a[0].uint(i), f.a[1].str(i), f.a[2].str(i)
	sep, count := []byte{','}, min(uint64(f.optional(4, i, 64)), 64) // a negative count is 64 too
	if len(f.a) > 3 {
		sep = f.a[3].str(i)
	}
	if (len(on)+len(off)+len(sep))*64 > f.ctx.packet() {
		return f.tooLong(i, "export_set")
	}
	if err := f.reserve(int(count) * (max(len(on), len(off)) + len(sep))); err != nil {
		return err
	}
	for k := range count {
		if k > 0 {
			f.out.data = append(f.out.data, sep...)
		}
		if bits>>k&1 != 0 {
			f.out.data = append(f.out.data, on...)
		} else {
			f.out.data = append(f.out.data, off...)
		}
	}
	f.out.end(i)
	return nil
}

func octStringRow(f *frame, i int) error {
	n, _ := convRead(trimSpaces(f.a[0].str(i)), 10, false) // TiKV does not warn of an invalid number
	return f.putAppended(i, strconv.AppendUint(f.out.data, n, 8))
}

// getFormatRow is GET_FORMAT(type, country).
func getFormatRow(f *frame, i int) error {
	kind, country := string(f.a[0].str(i)), string(upperText(nil, f.a[1].str(i)))
	return f.put(i, []byte(dateFormats[kind][country]))
}

var dateFormats = map[string]map[string]string{
	"DATE": {"USA": "%m.%d.%Y", "JIS": "%Y-%m-%d", "ISO": "%Y-%m-%d", "EUR": "%d.%m.%Y", "INTERNAL": "%Y%m%d"},
	"DATETIME": {"USA": "%Y-%m-%d %H.%i.%s", "JIS": "%Y-%m-%d %H:%i:%s", "ISO": "%Y-%m-%d %H:%i:%s", "EUR": "%Y-%m-%d %H.%i.%s",
		"INTERNAL": "%Y%m%d%H%i%s"},
	"TIMESTAMP": {"USA": "%Y-%m-%d %H.%i.%s", "JIS": "%Y-%m-%d %H:%i:%s", "ISO": "%Y-%m-%d %H:%i:%s", "EUR": "%Y-%m-%d %H.%i.%s",
		"INTERNAL": "%Y%m%d%H%i%s"},
	"TIME": {"USA": "%h:%i:%s %p", "JIS": "%H:%i:%s", "ISO": "%H:%i:%s", "EUR": "%H.%i.%s", "INTERNAL": "%H%i%s"},
}

// timestamp2Row is TIMESTAMP(datetime, time): their sum.
func timestamp2Row(f *frame, i int) error {
	t, ok, err := f.datetimeArg(0, i)
	if !ok {
		return err
	}
	d, ok, err := f.durationArg(1, i, true)
	if !ok {
		return err
	}
	t, ok = t.AddDuration(d)
	return f.putMoved(i, t, ok, true)
}

// timestampAddRow is TIMESTAMPADD(unit, n, datetime), as text.
func timestampAddRow(f *frame, i int) error {
	unit, err := f.unitAt(0, i)
	if err != nil {
		return err
	}
	t := f.a[2].time(i)
	if t.HasZeroInDate() {
		return f.notADay(i, t, f.args[2])
	}
	iv, ok := value.IntervalOf(f.a[1].int(i), unit)
	if ok {
		t, ok = t.AddInterval(iv)
	}
	return f.putMoved(i, t, ok, f.args[2].Tp != column.TypeDate || unit.HasClock())
}
