package replica

import (
	"bytes"
	"encoding/binary"
)

// Codes of the status variables in a QUERY event.
const (
	flagsCode           = 0
	sqlModeCode         = 1
	charsetCode         = 4
	timeZoneCode        = 5
	databaseCharsetCode = 8
	invokerCode         = 11
	databasesCode       = 12
	utf8mb4Code         = 18
)

// variableLength is the length of each status variable, by code. -1 means that a length byte precedes the value.
var variableLength = map[byte]int{
	flagsCode: 4, sqlModeCode: 8, 3: 4, charsetCode: 6, timeZoneCode: -1, 6: -1, 7: 2, databaseCharsetCode: 2,
	9: 8, 10: 4, 13: 3, 16: 1, 17: 8, utf8mb4Code: 2,
}

// optionNoForeignKeyChecks is a bit in the flagsCode variable.
const optionNoForeignKeyChecks = 1 << 26

// readVariables decodes the status variables of a QUERY event. It stops at the first unknown code. Sources write newer variables
// last, so the ones needed here come before it.
func readVariables(b []byte) Variables {
	v := Variables{ForeignKeyChecks: true}
	for len(b) > 0 {
		code := b[0]
		b = b[1:]
		if code == invokerCode || code == databasesCode {
			b = skipNames(code, b)
			continue
		}
		n, known := variableLength[code]
		if !known {
			return v
		}
		if n < 0 && len(b) > 0 {
			n, b = int(b[0]), b[1:]
		}
		if n < 0 || n > len(b) {
			return v
		}
		val := b[:n]
		b = b[n:]
		switch code {
		case flagsCode:
			v.ForeignKeyChecks = binary.LittleEndian.Uint32(val)&optionNoForeignKeyChecks == 0
		case sqlModeCode:
			v.SQLMode = binary.LittleEndian.Uint64(val)
		case charsetCode:
			v.Client = binary.LittleEndian.Uint16(val)
			v.Connection = binary.LittleEndian.Uint16(val[2:])
			v.Server = binary.LittleEndian.Uint16(val[4:])
		case timeZoneCode:
			v.TimeZone = string(val)
		case databaseCharsetCode:
			v.Database = binary.LittleEndian.Uint16(val)
		case utf8mb4Code:
			v.UTF8MB4 = binary.LittleEndian.Uint16(val)
		}
	}
	return v
}

// tooManyDatabases is the count that a source writes when it omits the database names.
const tooManyDatabases = 254

// skipNames skips the value of invokerCode (a user and a host) or of databasesCode (the databases that a statement changes).
func skipNames(code byte, b []byte) []byte {
	if code == invokerCode {
		for range 2 {
			if len(b) == 0 || int(b[0]) >= len(b) {
				return nil
			}
			b = b[1+int(b[0]):]
		}
		return b
	}
	if len(b) == 0 || b[0] == tooManyDatabases {
		return b[min(1, len(b)):]
	}
	n := int(b[0])
	b = b[1:]
	for range n {
		end := bytes.IndexByte(b, 0)
		if end < 0 {
			return nil
		}
		b = b[end+1:]
	}
	return b
}
