// Package changes is the ordered log of all committed changes in a cluster. Each transaction appears once, complete, and at the
// same position on all gateways. The MySQL binary log is built on it. Changes under sql_log_bin = 0 are omitted.
//
// A Reader reads a Log from a sequence number or a position. It returns one Transaction at a time, and blocks at the end of the
// log. A transaction holds either rows, each with its table's definition at the time, or a statement that changed the schema.
//
// # Order
//
// Transactions are ordered by commit timestamp. Sequence numbers start at 1, have no gaps, and are never reassigned. They are the
// transaction numbers of GTIDs, whose UUID is Log.UUID.
//
// Within a transaction, deletes come first, then updates, then inserts, so that applying them in order causes no duplicate key.
// Updates of unique keys are ordered to that end; where no order works, one of them is logged as a delete and an insert. The rows
// of a table need not be adjacent. The rows include the effects of foreign key cascades and triggers, so a consumer must not
// cascade, check foreign keys or run triggers.
//
// # Positions
//
// MySQL clients identify a log position by a file name and an offset. Here the files are virtual. File numbers start at 1, and
// Offset is the size that the preceding events have in MySQL's format, as computed by the log writer's Sizer. Positions are
// therefore the same on all gateways too.
package changes

import (
	"context"
	"errors"
	"fmt"
	"iter"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Transaction is one committed transaction or schema change.
type Transaction struct {
	Seq      uint64 // sequence number in the log, starting at 1
	CommitTS uint64 // see codec/tso; transactions that write different rows may share it
	// Start is the position of the transaction's first event, and End the position after its last. Both are in the same file.
	Start, End Position
	// Statement is the statement that changed the schema, or nil if the transaction has rows.
	Statement *Statement
	// Rows iterates over the changed rows; each call starts from the first. Rows are read from the log on demand, so they need not
	// fit in memory. A row is valid until the next iteration. Its table is immutable, and is the same pointer for all rows with the
	// same definition. An error ends the iteration.
	Rows func(ctx context.Context) iter.Seq2[*Row, error]
}

// Row is a changed row.
type Row struct {
	Table *schema.Table // the definition at the time of the change
	// Before and After have a value for each of Table.Columns, including virtual and hidden columns. TIMESTAMPs are in UTC. Before
	// is nil for an insert, and After is nil for a delete.
	Before, After []datum.Datum
}

// Statement is a statement that changed the schema or accounts.
type Statement struct {
	DB   string `json:"db,omitempty"` // the default database, or empty
	Text string `json:"text"`         // UTF-8; passwords are replaced by their hashes
	// User and Host are the session's account, which is the default definer of views and stored programs.
	User string `json:"user,omitempty"`
	Host string `json:"host,omitempty"`
	// The session variables that affect the statement.
	SQLMode          string `json:"sql_mode,omitempty"`
	Collation        string `json:"collation,omitempty"`         // collation_connection
	ServerCollation  string `json:"server_collation,omitempty"`  // the default for new databases (collation_server)
	UTF8MB4Collation string `json:"utf8mb4_collation,omitempty"` // default_collation_for_utf8mb4
	TimeZone         string `json:"time_zone,omitempty"`
	NoForeignKeyWork bool   `json:"no_foreign_key_checks,omitempty"` // foreign_key_checks = 0
	// Accounts is set if the statement changes accounts.
	Accounts bool `json:"accounts,omitempty"`
}

// Position is a binary log position: a file number and an offset.
type Position struct {
	File   uint32
	Offset uint64
}

// File describes a virtual binary log file.
type File struct {
	Number   uint32
	First    uint64 // sequence number of its first transaction
	Size     uint64 // offset after its last transaction so far
	CommitTS uint64 // its creation time; none of its transactions committed earlier
}

// State describes the range of transactions in the log.
type State struct {
	Oldest uint64 // sequence number of the oldest retained transaction
	Next   uint64 // sequence number of the next transaction; equals Oldest if the log is empty
	End    Position
	// CommitTS is the resolved timestamp: the log has all transactions that committed at or before it.
	CommitTS uint64
}

// Log is the change log of a cluster. It is safe for concurrent use.
type Log interface {
	// UUID identifies the log. It is generated when the log is created, and changes only if the log is reset.
	UUID() [16]byte
	// State waits until all earlier commits have reached the log. It fails with *StalledError if the log does not advance.
	State(ctx context.Context) (State, error)
	// Files lists the retained files, oldest first. The last one is being written.
	Files(ctx context.Context) ([]File, error)
	// Read returns a reader that starts at a sequence number, which may be State.Next. It fails with *GoneError if the transaction
	// has been purged, and with *AheadError if seq is beyond the end.
	Read(ctx context.Context, seq uint64) (Reader, error)
	// ReadAt returns a reader that starts with the transaction that begins at or contains a position. Replicas without GTIDs can
	// resume between two events of a transaction. The end of a file or of the log refers to the following transaction. Other
	// positions fail with ErrNoPosition.
	ReadAt(ctx context.Context, at Position) (Reader, error)
	// Rotate starts a new file.
	Rotate(ctx context.Context) error
	// Purge deletes all files with a number below before.
	Purge(ctx context.Context, before uint32) error
}

// Reader reads a log. It is not safe for concurrent use.
type Reader interface {
	// Next returns the next transaction, and blocks at the end of the log. The result is valid until the next call. The reader
	// remains usable after a context error; all other errors are final. *GoneError means that unread transactions have been purged.
	Next(ctx context.Context) (*Transaction, error)
	// Ready reports, without I/O, whether the next transaction is known to be in the log, so that Next does not wait for it.
	Ready() bool
	// Complete returns, without I/O, a timestamp up to which Next has returned all transactions, or 0 if it knows of none.
	Complete() uint64
	Close()
}

// Sizer computes the sizes of transactions in MySQL's binary log format.
type Sizer interface {
	// Header returns the offset of the first transaction in a file.
	Header() uint64
	// Size returns the size of a transaction. It must not depend on the transaction's positions, which are not known yet.
	// It iterates over the rows exactly once, because the log stores them during that iteration.
	Size(ctx context.Context, t *Transaction) (uint64, error)
}

// ErrNoPosition means that a position is not in the log.
var ErrNoPosition = errors.New("position not found in the binary log")

// ErrOff means that the cluster has no log.
var ErrOff = errors.New("the binary log is off: start the gateways with --log-bin")

// GoneError means that a transaction is no longer in the log.
type GoneError struct {
	Seq, Oldest uint64
	// Reset is set if the log has been reset, so that the same sequence numbers now denote other transactions.
	Reset bool
}

func (e *GoneError) Error() string {
	if e.Reset {
		return "the binary log has been reset: make a new copy of the databases, and resume from that copy"
	}
	return fmt.Sprintf("transaction %d was purged from the binary log, which begins with %d", e.Seq, e.Oldest)
}

// AheadError means that a sequence number is beyond the end of the log.
type AheadError struct{ Seq, Next uint64 }

func (e *AheadError) Error() string {
	return fmt.Sprintf("transaction %d is not in the binary log: the next one will be %d", e.Seq, e.Next)
}
