package tabular

import (
	"strings"
	"time"

	"github.com/parquet-go/parquet-go/format"

	"github.com/scree-db/scree/internal/files/parquet"
)

// firstGregorianDay is 1582-10-15, in days after 1970-01-01. Spark's legacy calendar is the Julian one before it.
const firstGregorianDay = -141427

const legacyCalendar = "Spark wrote the file in its legacy calendar; days before 1582-10-15 get the dates that it shows"

// readCalendar converts the leaves that Spark has written in its legacy calendar. It always did so, and without a key, before 3.0,
// and for INT96 before 3.1. The oldest versions write their schema but not their number.
func (p *parquetFile) readCalendar(file *parquet.File) {
	has := func(key string) bool { _, ok := file.Metadata["org.apache.spark."+key]; return ok }
	version := file.Metadata["org.apache.spark.version"]
	before3 := has("sql.parquet.row.metadata") && !has("version") ||
		strings.HasPrefix(version, "1.") || strings.HasPrefix(version, "2.")
	p.julian = make(map[int]bool)
	for i, n := range file.Leaves {
		legacy := n.Type.V == format.Int96 && (before3 || strings.HasPrefix(version, "3.0.") || has("legacyINT96"))
		switch logicalType(n).(type) {
		case *format.DateType, *format.TimestampType:
			legacy = legacy || (before3 || has("legacyDateTime")) && annotatedLeaf(n).append != nil
		}
		if legacy {
			p.leaves[i], p.julian[i] = inJulianCalendar(leafOf(n)), true
			p.report("%s", legacyCalendar)
		}
	}
}

// inJulianCalendar gives the early days of a leaf their Julian dates. As in Spark, a 29 February that SQL lacks becomes 1 March.
func inJulianCalendar(l leaf) leaf {
	return leaf{l.declared, func(dst, v []byte) ([]byte, form) {
		begin := len(dst)
		dst, f := l.append(dst, v)
		date := dst[begin:min(len(dst), begin+len(time.DateOnly))]
		if string(date) >= "1582-10-15" {
			return dst, f
		}
		if t, err := time.Parse(time.DateOnly, string(date)); err == nil { // other years are errors in either calendar
			copy(date, julianDate(t.Unix()/secondsPerDay).Format(time.DateOnly))
		}
		return dst, f
	}}
}

// julianDate returns the date that the Julian calendar has for a day after 1970-01-01. It counts years from March of 4801 BC.
func julianDate(day int64) time.Time {
	const epoch, daysPer4Years = 2_440_588 + 32082, 1461
	years := (4*(day+epoch) + 3) / daysPer4Years
	inYear := day + epoch - daysPer4Years*years/4
	month := (5*inYear + 2) / 153
	return time.Date(int(years-4800), time.Month(month+3), int(inYear-(153*month+2)/5+1), 0, 0, 0, 0, time.UTC)
}
