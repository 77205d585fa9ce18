package replica

import (
	"bytes"
	"encoding/binary"
	"math"

	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// Codes of the status variables in a QUERY event.
const (
	flagsCode            = 0
	sqlModeCode          = 1
	autoIncrementCode    = 3
	charsetCode          = 4
	timeZoneCode         = 5
	timeNamesCode        = 7
	databaseCharsetCode  = 8
	invokerCode          = 11
	databasesCode        = 12
	microsCode           = 13
	explicitDefaultsCode = 16
	utf8mb4Code          = 18
	// MariaDB's own codes.
	mariaMicrosCode = 128
	mariaXIDCode    = 129
	mariaAlterCode  = 130
)

// variableLength is the length of each status variable, by code. -1 means that a length byte precedes the value.
var variableLength = map[byte]int{
	flagsCode: 4, sqlModeCode: 8, autoIncrementCode: 4, charsetCode: 6, timeZoneCode: -1, 6: -1, timeNamesCode: 2,
	databaseCharsetCode: 2, 9: 8, 10: 4, microsCode: 3, explicitDefaultsCode: 1, 17: 8, utf8mb4Code: 2,
	mariaMicrosCode: 3, mariaXIDCode: 8, mariaAlterCode: 1,
}

// Bits in the flagsCode variable.
const (
	optionMariaExplicitDefaults = 1 << 24
	optionNoForeignKeyChecks    = 1 << 26
)

// Bits in the mariaAlterCode variable.
const alterStart, alterRollback = 2, 8

// Bits of sql_mode that the parser lacks or numbers differently.
const (
	modeAllowInvalidDates      = 1 << 25
	modeTimeTruncateFractional = 1 << 32 // MySQL
	modeTimeRoundFractional    = 1 << 34 // MariaDB
)

func (v *Variables) setSQLMode(bits uint64, source Version) {
	v.SQLMode = bits & math.MaxUint32 &^ (modeAllowInvalidDates | uint64(mysql.ModeNotUsed))
	if bits&modeAllowInvalidDates != 0 {
		v.SQLMode |= uint64(mysql.ModeAllowInvalidDates)
	}
	if source.MariaDB {
		v.TruncatesFractions, v.mariaDBModes = bits&modeTimeRoundFractional == 0, bits
	} else {
		v.TruncatesFractions = bits&modeTimeTruncateFractional != 0
	}
}

// readVariables decodes the status variables of a QUERY event. It stops at the first unknown code. Sources write newer variables
// last, so the ones needed here come before it.
func readVariables(b []byte, source Version) Variables {
	v := Variables{ForeignKeyChecks: true, ImplicitTimestamps: source.Major == 5} // older releases do not log their default
	for len(b) > 0 {
		code := b[0]
		b = b[1:]
		if code == invokerCode || code == databasesCode {
			rest := skipNames(code, b)
			if code == invokerCode && rest != nil {
				v.User, v.Host = string(b[1:1+int(b[0])]), string(b[2+int(b[0]):len(b)-len(rest)])
			}
			b = rest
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
			v.ForeignKeyChecks = littleEndian(val)&optionNoForeignKeyChecks == 0
			if source.MariaDB {
				v.ImplicitTimestamps = littleEndian(val)&optionMariaExplicitDefaults == 0
			}
		case sqlModeCode:
			v.setSQLMode(littleEndian(val), source)
		case microsCode, mariaMicrosCode:
			v.micros = int(littleEndian(val))
		case explicitDefaultsCode:
			v.ImplicitTimestamps = val[0] == 0
		case mariaAlterCode:
			v.uncommitted = val[0]&(alterStart|alterRollback) != 0
			return v // a field of varying length follows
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
