package replica

import (
	"bytes"
	"encoding/binary"
)

// Codes of the variables in a query event, and the length of each; -1: a byte says it.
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

var variableLength = map[byte]int{
	flagsCode: 4, sqlModeCode: 8, 3: 4, charsetCode: 6, timeZoneCode: -1, 6: -1, 7: 2, databaseCharsetCode: 2, 9: 8, 10: 4, 13: 3, 16: 1, 17: 8, utf8mb4Code: 2,
}

// optionNoForeignKeyChecks is a bit of the flags.
const optionNoForeignKeyChecks = 1 << 26

// readVariables reads the variables of a query event. They are in the order of their codes; those behind the ones that matter here are left alone.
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
			v.Client, v.Connection, v.Server = binary.LittleEndian.Uint16(val), binary.LittleEndian.Uint16(val[2:]), binary.LittleEndian.Uint16(val[4:])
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

// tooManyDatabases stands in place of their names.
const tooManyDatabases = 254

// skipNames leaves out an account, or the databases that a statement changes.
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
