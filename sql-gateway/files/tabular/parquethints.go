package tabular

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/parquet-go/parquet-go/format"

	"github.com/scree-db/scree/internal/files/parquet"
)

// readHints applies the metadata of a file to the layout's columns, and reports what it cannot apply.
func (p *parquetFile) readHints(file *parquet.File) {
	p.units, p.durations = make([]string, len(file.Fields)), make(map[int]time.Duration)
	if _, ok := file.Metadata["PANDAS_ATTRS"]; ok {
		p.report("the attrs of the pandas data frame were left out")
	}
	p.readCalendar(file)
	for i, n := range file.Leaves { // to other writers, the extremes in nanoseconds are ordinary times
		t, ok := logicalType(n).(*format.TimestampType)
		if ok && n.Type.V == format.Int64 && strings.HasPrefix(file.CreatedBy, "DuckDB") {
			p.leaves[i] = withInfinities(timestampLeaf(t))
		}
	}
	if metadata, ok := file.Metadata[parquet.ArrowKey]; ok {
		fields, err := parquet.ArrowFields(metadata)
		if err != nil || len(fields) != len(file.Fields) {
			p.report("the Arrow schema in the metadata is not valid, so units and extension types are unknown")
			fields = nil
		}
		for i, f := range fields {
			p.applyArrowField(i, file, f)
		}
	}
	if metadata, ok := file.Metadata[parquet.PandasKey]; ok && len(file.Fields) > 0 {
		if p.index = p.pandasIndex(metadata, file.NumRows); p.index != nil {
			p.names, p.declared = append(p.names, p.index.Name), append(p.declared, "BIGINT")
		}
	}
}

// pandasIndex returns the range index that becomes a column, or nil.
func (p *parquetFile) pandasIndex(metadata string, rows int64) *parquet.RangeIndex {
	index, err := parquet.PandasRangeIndex(metadata)
	why := ""
	switch {
	case err != nil:
		p.report("the pandas metadata is not valid, so an index may be missing: %s", printable(err.Error(), 100))
		return nil
	case index == nil, index.Name == "" && index.Start == 0 && index.Step == 1: // row numbers
		return nil
	case index.Name == "":
		why = "it has no name"
	case index.Len() != uint64(rows):
		why = "the file has another number of rows"
	case slices.Contains(p.names, index.Name):
		why = "a column has its name"
	default:
		return index
	}
	p.report("the pandas index %s was left out, because %s",
		strings.TrimSpace(fmt.Sprintf("%s from %d in steps of %d", shorten(index.Name), index.Start, index.Step)), why)
	return nil
}

// applyArrowField applies the Arrow type of column i.
func (p *parquetFile) applyArrowField(i int, file *parquet.File, f parquet.ArrowField) {
	n := file.Fields[i]
	var parameters struct{ Freq, Closed string }
	valid := json.Unmarshal([]byte(f.Parameters), &parameters) == nil
	name, integer := shorten(n.Name), !isNested(n) && n.Type.V == format.Int64
	_, isGeometry := p.geometries[p.names[i]]
	switch period := periodLeaf(parameters.Freq); {
	case f.Extension == "pandas.period" && valid && integer && period.append != nil:
		p.leaves[n.First], p.declared[i], p.units[i] = period, period.declared, "period "+shorten(parameters.Freq)
		p.report("column %s has pandas periods of frequency %s, which are stored as their labels", name, shorten(parameters.Freq))
		return
	case f.Extension == "pandas.interval" && valid:
		p.units[i] = "closed: " + shorten(parameters.Closed)
		p.report("column %s has pandas intervals (%s), which are stored as their bounds", name, p.units[i])
		f.Extension = ""
	case f.Extension == "geoarrow.wkb" && isGeometry:
		f.Extension = ""
	case f.DurationUnit != "" && integer:
		p.units[i], p.durations[i] = f.DurationUnit, durationUnits[f.DurationUnit]
		f.DurationUnit = "" // reported once the column has a type
	case f.DurationUnit != "":
		p.units[i] = f.DurationUnit
	}
	p.reportArrowField(name, f)
	p.applyArrowTypes(i, file, f)
}

// plainArrowTypes has the Arrow types whose values a physical type holds without an annotation.
var plainArrowTypes = map[format.Type]map[string]bool{
	format.Boolean: setOf("Bool"), format.Int32: setOf("Int8 Int16 Int32"), format.Int64: setOf("Int64 UInt32 Duration"),
	format.Int96: setOf("Timestamp"), format.Float: setOf("FloatingPoint"), format.Double: setOf("FloatingPoint"),
	format.ByteArray: setOf("Binary LargeBinary BinaryView"), format.FixedLenByteArray: setOf("FixedSizeBinary"),
}

// applyArrowTypes decodes or reports the leaves of column i whose type only the Arrow schema has.
func (p *parquetFile) applyArrowTypes(i int, file *parquet.File, f parquet.ArrowField) {
	n := file.Fields[i]
	nodes, types := file.Leaves[n.First:n.End], arrowLeaves(f)
	if len(nodes) != len(types) {
		p.report("column %s has another structure in the Arrow schema, whose types are not applied", shorten(n.Name))
		return
	}
	for k, node := range nodes {
		switch t := types[k]; {
		case logicalType(node) != nil, node.ConvertedType.Valid, t == "Null", plainArrowTypes[node.Type.V][t]:
		case (t == "Int128" || t == "UInt128") && node.Type.V == format.FixedLenByteArray && node.TypeLength.V == 16:
			if p.leaves[node.First] = int128Leaf(t == "Int128"); !isNested(n) {
				p.declared[i] = p.leaves[node.First].declared
			}
		default:
			p.report("column %s has the Arrow type %s, which is not supported; its underlying values are stored", shorten(n.Name), t)
		}
	}
}

func arrowLeaves(f parquet.ArrowField) (types []string) {
	if len(f.Children) == 0 {
		return []string{f.Type}
	}
	for _, child := range f.Children {
		types = append(types, arrowLeaves(child)...)
	}
	return types
}

// reportArrowField reports the properties of a field and its descendants that the stored values lack.
func (p *parquetFile) reportArrowField(path string, f parquet.ArrowField) {
	if f.Extension != "" && f.Extension != "arrow.json" && f.Extension != "arrow.uuid" {
		p.report("column %s has the Arrow extension type %s; its underlying values are stored",
			path, printable(strings.TrimSpace(f.Extension+" "+f.Parameters), 200))
	}
	if f.DurationUnit != "" {
		p.report("column %s has durations, which are stored as numbers of %s", path, f.DurationUnit)
	}
	if !slices.Contains([]string{"", "UTC", "Etc/UTC", "+00:00"}, f.TimeZone) {
		p.report("column %s keeps its instants, but not their time zone %s", path, shorten(f.TimeZone))
	}
	for _, child := range f.Children {
		p.reportArrowField(printable(path+"."+child.Name, 200), child)
	}
}

// periodUnits has the length of the pandas frequencies below a day, by their present and former names.
var periodUnits = map[string]time.Duration{
	"h": time.Hour, "H": time.Hour, "min": time.Minute, "T": time.Minute, "s": time.Second, "S": time.Second,
	"ms": time.Millisecond, "L": time.Millisecond, "us": time.Microsecond, "U": time.Microsecond, "ns": 1, "N": 1,
}

// periodLeaf returns the leaf that labels the ordinals of periods as pandas does, or the zero leaf if the frequency is unknown.
// Ordinals count base units from 1970, even if the frequency is a multiple such as 2M.
func periodLeaf(frequency string) leaf {
	base, anchor, _ := strings.Cut(strings.TrimLeft(frequency, "0123456789"), "-")
	labels := func(declared string, f form, label func(dst []byte, n int64) []byte) leaf {
		return leaf{declared, func(dst, v []byte) ([]byte, form) { return label(dst, signed(v)), f }}
	}
	weekEnd := int64(slices.Index([]string{"SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"}, anchor))
	switch unit := periodUnits[base]; {
	case base == "Y" || base == "A":
		return labels("INT", numeric, func(dst []byte, n int64) []byte { return strconv.AppendInt(dst, 1970+n, 10) })
	case base == "Q":
		return labels("", verbatim, func(dst []byte, n int64) []byte { return fmt.Appendf(dst, "%dQ%d", 1970+n>>2, n&3+1) })
	case base == "M":
		return labels("", verbatim, func(dst []byte, n int64) []byte {
			return time.Date(1970, time.Month(n+1), 1, 0, 0, 0, 0, time.UTC).AppendFormat(dst, "2006-01")
		})
	case base == "W" && weekEnd >= 0:
		return labels("", verbatim, func(dst []byte, n int64) []byte {
			last := 7*n + weekEnd - 4
			return appendDay(append(appendDay(dst, last-6), '/'), last)
		})
	case base == "D":
		return labels("DATE", dated, appendDay)
	case unit >= time.Second:
		return labels("DATETIME", dated, func(dst []byte, n int64) []byte {
			return time.Unix(n*int64(unit/time.Second), 0).UTC().AppendFormat(dst, datetimeLayout)
		})
	case unit > 0:
		return labels("DATETIME(6)", dated, func(dst []byte, n int64) []byte { return timeOf(n, unit).AppendFormat(dst, datetimeLayout) })
	}
	return leaf{}
}

// durationUnits maps the values of parquet.ArrowField.DurationUnit to their lengths.
var durationUnits = map[string]time.Duration{
	"seconds": time.Second, "milliseconds": time.Millisecond, "microseconds": time.Microsecond, "nanoseconds": time.Nanosecond,
}

// asTime returns cell i of a record in the notation of TIME if it is a duration, and otherwise unchanged.
func (l *layout) asTime(i int, c cell) cell {
	if unit := l.durations[i]; unit != 0 {
		if n, err := strconv.ParseInt(string(c.text), 10, 64); err == nil {
			return cell{appendDuration(nil, n, unit), dated}
		}
	}
	return c
}
