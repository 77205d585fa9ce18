package replica

import (
	"fmt"
	"time"

	"github.com/go-mysql-org/go-mysql/replication"
)

// Transaction is one of the source's. It is empty if the filter has left out all that it does.
type Transaction struct {
	// ID is its GTID, or the end of its events in the log of a source without GTIDs.
	ID   string
	GTID string
	// End is where it ends in the log; its Seq counts it, too.
	End  Position
	Time time.Time
	// Statement changes the schema or accounts; nil: the transaction changes rows alone. Changes come after it.
	Statement *Statement
	Changes   []Change
	// Part: more of the transaction follows. Only End.Rows is known of the end, and ID is not.
	Part bool
	size int
}

// Statement is one that the source has logged as a text.
type Statement struct {
	Text string
	// DB is the current database, under the name that it has here.
	DB string
	// MariaDB: the source is one, where JSON is another word for LONGTEXT.
	MariaDB bool
	Variables
}

// Variables are those of the source's session that a statement depends on.
type Variables struct {
	SQLMode  uint64
	TimeZone string
	// Numbers of collations; 0 where the source does not say.
	Client, Connection, Server, Database uint16
	// UTF8MB4 is the default collation of that character set.
	UTF8MB4 uint16
	// ForeignKeyChecks is the variable of that name.
	ForeignKeyChecks bool
	Time             time.Time
}

// ChangeKind says what a Change does with a row.
type ChangeKind uint8

// The kinds of changes.
const (
	Insert ChangeKind = iota
	Update
	Delete
)

// String names the event of the log, as MySQL's errors do.
func (k ChangeKind) String() string {
	return [...]string{"Write_rows", "Update_rows", "Delete_rows"}[k]
}

// Change is the change of a row.
type Change struct {
	Kind ChangeKind
	// DB and Table are the names that the table has here.
	DB, Table string
	// Before is the row as it was, and After as it is. They are nil where there is none.
	Before, After *Row
	// ForeignKeyChecks: the source has checked the foreign keys, and carried out what they say of children, without logging that.
	ForeignKeyChecks bool
}

// Row has the values of a row in the order of the source's columns.
type Row struct {
	Values []any
	// missing are the columns that the source has left out; nil: none.
	missing []int
	// columns are what the log says of them; nil: they are as here.
	columns *columns
}

// Len is the number of the source's columns.
func (r *Row) Len() int { return len(r.Values) }

// Has reports whether the source has logged the column at i.
func (r *Row) Has(i int) bool {
	for _, m := range r.missing {
		if m == i {
			return false
		}
	}
	return true
}

// columns are those of a source's table, as far as the log describes them.
type columns struct {
	event *replication.TableMapEvent
	// collations are the numbers of those of text columns, unsigned the integers without a sign; nil where the log does not say.
	collations map[int]uint64
	unsigned   map[int]bool
}

func columnsOf(t *replication.TableMapEvent) *columns {
	c := &columns{event: t, unsigned: t.UnsignedMap()}
	if len(t.DefaultCharset)+len(t.ColumnCharset) > 0 {
		c.collations = t.CollationMap()
	}
	return c
}

// Missing tells rows that lack different columns from each other.
func (r *Row) Missing() string {
	if r.missing == nil {
		return ""
	}
	return fmt.Sprint(r.missing)
}
