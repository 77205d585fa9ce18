package expr

import (
	"fmt"
	"math"
)

// amountUnit is a display unit. It is used for amounts of at least size.
type amountUnit struct {
	size float64
	name string
}

var byteUnits = []amountUnit{
	{1 << 60, "EiB"}, {1 << 50, "PiB"}, {1 << 40, "TiB"}, {1 << 30, "GiB"}, {1 << 20, "MiB"}, {1 << 10, "KiB"}, {1, "bytes"},
}

var timeUnits = []amountUnit{
	{86400e12, "d"}, {3600e12, "h"}, {60e12, "min"}, {1e12, "s"}, {1e9, "ms"}, {1e6, "us"}, {1e3, "ns"}, {1, "ps"},
}

// formatBytesRow implements FORMAT_BYTES: an integer padded to four characters for bytes, and two fraction digits for larger units.
func formatBytesRow(f *frame, i int) error { return f.putAmount(i, byteUnits, 4) }

// formatPicoTimeRow implements FORMAT_PICO_TIME, whose argument is in picoseconds.
func formatPicoTimeRow(f *frame, i int) error { return f.putAmount(i, timeUnits, 3) }

// putAmount formats argument 0 in the largest unit that does not exceed it. An amount in the smallest unit is an integer, padded to
// width characters.
func (f *frame) putAmount(i int, units []amountUnit, width int) error {
	x := f.a[0].real(i)
	for _, unit := range units[:len(units)-1] {
		switch n := x / unit.size; {
		case math.Abs(n) >= 1e5:
			return f.putAppended(i, fmt.Appendf(f.out.data, "%.2e %s", n, unit.name))
		case math.Abs(x) >= unit.size:
			return f.putAppended(i, fmt.Appendf(f.out.data, "%.2f %s", n, unit.name))
		}
	}
	return f.putAppended(i, fmt.Appendf(f.out.data, "%*d %s", width, int64(x), units[len(units)-1].name))
}
