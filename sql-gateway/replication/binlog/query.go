package binlog

import (
	"encoding/binary"
	"math"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// Status variables of a QUERY event, which describe the statement's session. A reader skips all variables after one that it does
// not know, so newer variables must follow older ones.
const (
	queryFlags            = 0
	querySQLMode          = 1
	queryCharset          = 4 // character_set_client, collation_connection, collation_server
	queryTimeZone         = 5
	queryCatalog          = 6
	queryInvoker          = 11
	queryExplicitDefaults = 16
	queryXID              = 17
	queryUTF8MB4Collation = 18
)

const noForeignKeyChecks = 1 << 26 // in queryFlags

// defaultSQLMode is the bit set of MySQL's default sql_mode.
const defaultSQLMode = 0x45a00020

// Collation IDs.
const (
	utf8mb4Bin     = 46
	utf8mb4Default = 255 // utf8mb4_0900_ai_ci
)

// sqlModes maps the names in sql_mode to their bits.
var sqlModes = map[string]uint64{
	"REAL_AS_FLOAT": 1, "PIPES_AS_CONCAT": 1 << 1, "ANSI_QUOTES": 1 << 2, "IGNORE_SPACE": 1 << 3, "ONLY_FULL_GROUP_BY": 1 << 5,
	"NO_UNSIGNED_SUBTRACTION": 1 << 6, "NO_DIR_IN_CREATE": 1 << 7, "ANSI": 1 << 18,
	"NO_AUTO_VALUE_ON_ZERO": 1 << 19, "NO_BACKSLASH_ESCAPES": 1 << 20,
	"STRICT_TRANS_TABLES": 1 << 21, "STRICT_ALL_TABLES": 1 << 22, "NO_ZERO_IN_DATE": 1 << 23,
	"NO_ZERO_DATE": 1 << 24, "ALLOW_INVALID_DATES": 1 << 25,
	"ERROR_FOR_DIVISION_BY_ZERO": 1 << 26, "TRADITIONAL": 1 << 27, "HIGH_NOT_PRECEDENCE": 1 << 29, "NO_ENGINE_SUBSTITUTION": 1 << 30,
	"PAD_CHAR_TO_FULL_LENGTH": 1 << 31, "TIME_TRUNCATE_FRACTIONAL": 1 << 32,
}

// appendQuery appends the body of a QUERY event:
//
//	thread ID u32 | execution time u32 | database length u8 | error code u16 | status length u16 | status | database, 0 | text
func appendQuery(dst []byte, db string, status []byte, text string) []byte {
	dst = append(dst, make([]byte, 8)...)
	dst = append(dst, byte(len(db)), 0, 0)
	dst = binary.LittleEndian.AppendUint16(dst, uint16(len(status)))
	dst = append(append(dst, status...), db...)
	return append(append(dst, 0), text...)
}

// beginStatus holds the status variables of BEGIN. They are constant because row events do not depend on them.
var beginStatus = appendStatus(nil, 0, defaultSQLMode, [3]uint16{utf8mb4Bin, utf8mb4Bin, utf8mb4Bin}, "")

func appendStatus(dst []byte, flags uint32, mode uint64, charset [3]uint16, zone string) []byte {
	dst = binary.LittleEndian.AppendUint32(append(dst, queryFlags), flags)
	dst = binary.LittleEndian.AppendUint64(append(dst, querySQLMode), mode)
	dst = append(append(dst, queryCatalog, 3), "std"...)
	dst = append(dst, queryCharset)
	for _, id := range charset {
		dst = binary.LittleEndian.AppendUint16(dst, id)
	}
	if zone != "" {
		dst = append(append(dst, queryTimeZone, byte(len(zone))), zone...)
	}
	return dst
}

// statementStatus returns the status variables of a DDL or account statement. The statement text is always UTF-8, whatever
// character set the client used.
func statementStatus(t *changes.Transaction, mariaDB bool) ([]byte, error) {
	s := t.Statement
	zone, err := zoneOffset(s.TimeZone, tso.Time(t.CommitTS))
	if err != nil {
		return nil, err
	}
	flags := uint32(0)
	if s.NoForeignKeyWork {
		flags = noForeignKeyChecks
	}
	connection, server := collationID(s.Collation, utf8mb4Bin), collationID(s.ServerCollation, utf8mb4Bin)
	mode := modeBits(s.SQLMode)
	if mariaDB {
		mode &= math.MaxUint32 // MySQL's TIME_TRUNCATE_FRACTIONAL has the bit of MariaDB's EMPTY_STRING_IS_NULL
		connection, server = collationForMariaDB(connection), collationForMariaDB(server)
	}
	status := appendStatus(nil, flags, mode, [3]uint16{utf8mb4Bin, connection, server}, zone)
	if s.User != "" || s.Host != "" {
		status = append(append(status, queryInvoker, byte(len(s.User))), s.User...)
		status = append(append(status, byte(len(s.Host))), s.Host...)
	}
	status = append(status, queryExplicitDefaults, 1)
	status = binary.LittleEndian.AppendUint64(append(status, queryXID), t.Seq)
	utf8mb4 := collationID(s.UTF8MB4Collation, utf8mb4Default)
	return binary.LittleEndian.AppendUint16(append(status, queryUTF8MB4Collation), utf8mb4), nil
}

// modeBits converts sql_mode to MySQL's bit set. It ignores modes that MySQL has removed, which have no effect in Scree either.
func modeBits(mode string) (bits uint64) {
	if names, _, err := sysvar.ParseSQLMode(mode); err == nil { // mode may be a number
		mode = names
	}
	for name := range strings.SplitSeq(mode, ",") {
		bits |= sqlModes[strings.ToUpper(name)]
	}
	return bits
}

func collationID(name string, fallback uint16) uint16 {
	if name == "" {
		return fallback
	}
	c, err := value.CollationByName(name)
	if err != nil {
		return fallback
	}
	return uint16(max(c.ID, -c.ID))
}

// zoneOffset returns the UTC offset of a time zone at a given time. An offset also works on replicas without time zone tables.
func zoneOffset(name string, at time.Time) (string, error) {
	if name == "" {
		return "", nil
	}
	loc, err := sysvar.ParseZone(name)
	if err != nil {
		return "", err
	}
	return at.In(loc).Format("-07:00"), nil
}

// createsOrDropsDatabase reports whether s is CREATE DATABASE or DROP DATABASE. A replica must not select the database before it
// runs such a statement.
func createsOrDropsDatabase(s *changes.Statement) bool {
	return syntax.Parts(s.Text, 0).Match(0, "create|drop database|schema")
}

// withDefiner returns the text of s. It adds a DEFINER clause if s creates a view or stored program without one, because replicas
// reject triggers that have no definer.
func withDefiner(s *changes.Statement) string {
	if s.User == "" && s.Host == "" {
		return s.Text
	}
	mode, err := mysql.GetSQLMode(s.SQLMode)
	if err != nil {
		mode = 0
	}
	c := syntax.NewCursor(s.Text, mode)
	creates := c.Accept("create")
	c.Skip("or|replace|algorithm|=|undefined|merge|temptable")
	if !creates || !c.Is("view|trigger|procedure|function|event") && !c.Is("sql", "security") {
		return s.Text
	}
	at := c.Peek(0).From
	return s.Text[:at] + "DEFINER=" + sqlquote.Identifier(s.User) + "@" + sqlquote.Identifier(s.Host) + " " + s.Text[at:]
}
