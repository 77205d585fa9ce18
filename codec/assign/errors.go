package assign

import (
	"fmt"

	"github.com/scree-db/scree/codec/value"
)

// columnError returns the error with the given code for a value of column f. row starts at 1.
func columnError(code uint16, f *Target, row int) *value.Error {
	switch code {
	case value.CodeDataOutOfRangeCol:
		return value.Errorf(code, "Out of range value for column '%s' at row %d", f.name, row)
	case value.CodeDataTooLong:
		return value.Errorf(code, "Data too long for column '%s' at row %d", f.name, row)
	case value.CodeBadNull:
		return value.Errorf(code, "Column '%s' cannot be null", f.name)
	default:
		return value.Errorf(value.CodeDataTruncatedCol, "Data truncated for column '%s' at row %d", f.name, row)
	}
}

// incorrectValue returns an "Incorrect ... value" error. code is 1366, or 1292 for dates and times.
func incorrectValue(code uint16, kind string, text []byte, f *Target, row int) *value.Error {
	const maxLen = 64
	if len(text) > maxLen {
		text = append(append([]byte{}, text[:maxLen]...), "..."...)
	}
	return value.Errorf(code, "Incorrect %s value: '%s' for column '%s' at row %d", kind, Printable(text), f.name, row)
}

// Printable escapes control characters and non-ASCII bytes as \xNN.
func Printable(s []byte) []byte {
	var out []byte
	for _, c := range s {
		if c < ' ' || c >= 0x80 {
			out = fmt.Appendf(out, `\x%02X`, c)
		} else {
			out = append(out, c)
		}
	}
	return out
}

// ReportTruncated reports that a value of column f was truncated (error 1265).
func (c *Converter) ReportTruncated(f *Target) error {
	return c.Report(columnError(value.CodeDataTruncatedCol, f, c.Row))
}

// ReportInvalidString reports that s is not valid text for column f (error 1366).
func (c *Converter) ReportInvalidString(f *Target, s []byte) error {
	return c.Report(incorrectValue(value.CodeWrongValueForField, "string", s, f, c.Row))
}
