package replica

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Transaction is a transaction of the source. It is empty if the filter has excluded all its changes.
type Transaction struct {
	// ID is the GTID or, for a source without GTIDs, the end position in the log.
	ID   string
	GTID string
	// End is the position after the transaction. End.Seq includes the transaction itself.
	End  Position
	Time time.Time
	// Statement is a DDL or account statement, or nil if the transaction only changes rows. Changes are applied after it.
	Statement *Statement
	Changes   []Change
	// Part is set if more of the transaction follows. ID is then empty, and End has only Rows.
	Part bool
	// Refused is the reason why the transaction cannot be applied, or nil. It stops the channel unless it is skipped.
	Refused error
	size    int
	// excluded has the text of an excluded statement for each indirection that it may use. defines is set for DDL, excluded or not.
	excluded map[indirection]string
	defines  bool
}

func (t *Transaction) isEmpty() bool {
	return t.Statement == nil && len(t.Changes) == 0 && t.Refused == nil
}

// writes reports whether t changes rows of a local table.
func (t *Transaction) writes(db, table string) bool {
	return slices.ContainsFunc(t.Changes, func(c Change) bool {
		return strings.EqualFold(c.DB, db) && strings.EqualFold(c.Table, table)
	})
}

// Statement is a statement that the source has logged as text.
type Statement struct {
	// Text is in UTF-8. Drop is a statement to run before it, with which CREATE OR REPLACE begins; it is usually empty.
	Text, Drop string
	// DB is the local name of the default database.
	DB     string
	Source Version
	// DropsIfExists is set if Text has lost MariaDB's IF EXISTS after DROP FOREIGN KEY or DROP CONSTRAINT.
	DropsIfExists bool
	// CaseSensitive is set if the source has lower_case_table_names = 0, so that t and T are different tables there.
	CaseSensitive bool
	// Standby is set if the channel is StandbyChannel.
	Standby bool
	// DefaultEngine is the global default_storage_engine of the source. It is empty for InnoDB.
	DefaultEngine string
	// CurrentEngine is the storage engine that the table has at the source now, in lower case. It is set only for a CREATE TABLE or
	// ALTER TABLE with foreign keys, and only if the channel's user can see the table.
	CurrentEngine string
	Variables
	// Warnings is set by Session.Execute. It names the values that may differ from the source's after the statement.
	Warnings []string
	// Unverified requests a comparison of the rows of the statement's tables. Session.Execute sets it before it writes the record.
	Unverified bool
	// Job is the ID of the statement's DDL job, or NoJob. Session.Execute sets it before it writes the record, and Session.Await
	// reads it. It is 0 if a gateway of 0.4.0 has written the record.
	Job int64

	child  object   // the table that the statement gives foreign keys, if any
	tables []object // the tables whose definitions the statement may change
	scope  []object // all tables and databases that it changes
	// renames has the pairs of MariaDB's RENAME TABLE, which may refer to temporary tables.
	renames []rename
}

// affects reports whether s, which may be nil, names a table of the source or only its database.
func (s *Statement) affects(name schema.TableName) bool {
	return s != nil && slices.ContainsFunc(s.scope, func(o object) bool {
		return strings.EqualFold(o.db, name.DB) && (o.table == "" || strings.EqualFold(o.table, name.Name))
	})
}

// Variables holds the session variables of the source that a statement depends on.
type Variables struct {
	// SQLMode has the bits of the parser's mysql.SQLMode.
	SQLMode  uint64
	TimeZone string
	// Collation IDs; 0 if the source did not log them.
	Client, Connection, Server, Database uint16
	// UTF8MB4 is the default collation for utf8mb4.
	UTF8MB4 uint16
	// ForeignKeyChecks is the value of foreign_key_checks.
	ForeignKeyChecks bool
	// ImplicitTimestamps is set if explicit_defaults_for_timestamp is off.
	ImplicitTimestamps bool
	// TruncatesFractions is set if fractional seconds that do not fit are cut off instead of rounded.
	TruncatesFractions bool
	Time               time.Time
	// User and Host are the account that CURRENT_USER stands for. MySQL logs them only if the statement depends on it.
	User, Host string

	mariaDBModes uint64 // MariaDB's bits of sql_mode
	micros       int    // the fraction of Time
	// uncommitted marks the start or the rollback of an ALTER TABLE that MariaDB logs in two phases.
	uncommitted bool
}

// ChangeKind is the operation of a Change.
type ChangeKind uint8

// The kinds of changes.
const (
	Insert ChangeKind = iota
	Update
	Delete
)

// String returns the name of the row event, as MySQL's error messages use it.
func (k ChangeKind) String() string {
	return [...]string{"Write_rows", "Update_rows", "Delete_rows"}[k]
}

// Change is the insert, update or delete of one row.
type Change struct {
	Kind ChangeKind
	// DB and Table are the local names of the table.
	DB, Table string
	// CaseSensitive is as in Statement. Renamed is set if DB is not the source's name.
	CaseSensitive, Renamed bool
	// Before and After are the row images. Before is nil for an insert, and After for a delete.
	Before, After *Row
	// ForeignKeyChecks is set if the source checked foreign keys and ran their cascading actions without logging them.
	ForeignKeyChecks bool
	// Omitted says what has happened to the columns that the after image of an update lacks.
	Omitted Omission
}

// Omission is the meaning of a column that the after image of an update lacks. MariaDB logs a REPLACE as an update, and its partial
// row images leave out the columns that the statement resets to their defaults.
type Omission uint8

// The meanings of an omitted column.
const (
	Kept Omission = iota
	Reset
	KeptOrReset // the log does not show which kind of statement has changed the row
)

// Row is a row image. Values are in the order of the source's columns.
type Row struct {
	Values []any
	// missing lists the columns that the source omitted from the image.
	missing []int
	// columns is the column metadata from the log. If it is nil, the local column definitions apply.
	columns *columns
}

// Len returns the number of columns at the source.
func (r *Row) Len() int { return len(r.Values) }

// Has reports whether the source has logged column i.
func (r *Row) Has(i int) bool {
	return i >= 0 && i < len(r.Values) && !slices.Contains(r.missing, i)
}

// columns is the column metadata of a source table, from its TABLE_MAP event.
type columns struct {
	event *replication.TableMapEvent
	// collations has the collation IDs of the text columns, and unsigned the signedness of the numeric columns. Each is nil if the
	// log does not have that metadata.
	collations map[int]uint64
	unsigned   map[int]bool
}

func columnsOf(t *replication.TableMapEvent) *columns {
	c := &columns{event: t, unsigned: t.UnsignedMap()}
	if len(t.DefaultCharset)+len(t.ColumnCharset) > 0 {
		c.collations = collationsOf(t)
	}
	return c
}

// collationsOf returns the collations of the string columns. MySQL lists vectors among them. The library does not, and would give
// each later column the collation of another.
func collationsOf(t *replication.TableMapEvent) map[int]uint64 {
	asBlobs := *t
	asBlobs.ColumnType = slices.Clone(t.ColumnType)
	for i, tp := range asBlobs.ColumnType {
		if tp == column.TypeMySQLVector {
			asBlobs.ColumnType[i] = column.TypeBlob
		}
	}
	return asBlobs.CollationMap()
}

// Missing returns a key that is equal for rows that omit the same columns. It is empty for a full row image.
func (r *Row) Missing() string {
	if r.missing == nil {
		return ""
	}
	return fmt.Sprint(r.missing)
}

// NoJob is the Job of a statement that has committed without one.
const NoJob = -1
