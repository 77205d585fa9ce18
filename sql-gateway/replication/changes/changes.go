// Package changes is the ordered log of all committed changes of a cluster: each transaction once, whole, at the same place for all gateways.
// MySQL's binary log and backups to a point in time are made of it.
//
// A Log is read with a Reader, from a sequence number or from a position on. It gives a Transaction after another, and waits for more at the end.
// A transaction has either rows, each with the definition that its table had then, or a statement that changed the schema.
//
// # Order
//
// Transactions are in the order of their commit timestamps. Sequence numbers begin with 1, have no gaps, and are assigned once: they serve as the
// numbers of GTIDs, whose UUID is Log.UUID.
//
// Within a transaction deleted rows come first, then updates, then inserted rows, so that no row meets another one with its unique key. An
// update of a unique key comes as a deleted and an inserted row, if the transaction changed other rows, too. Rows of a table are not necessarily
// next to each other. Changes that foreign keys cascade and that triggers make are among the rows: who applies them must neither cascade nor check
// foreign keys, nor run triggers.
//
// # Positions
//
// MySQL's clients know places in the log by the name of a file and an offset in it. The log has such files only as numbers: File begins with 1, and Offset
// is what the events of the transactions before take in MySQL's format, by the Sizer that the writer of the log is given. So positions are the same at all
// gateways, too.
package changes

import (
	"context"
	"errors"
	"fmt"
	"iter"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Transaction is one committed change.
type Transaction struct {
	Seq      uint64 // place in the log, from 1
	CommitTS uint64 // see codec/tso. Transactions of different rows may share one
	// Start and End are the positions of the transaction's first event, and behind its last one. Both are in the same file.
	Start, End Position
	// Statement is what changed the schema; nil: the transaction has rows.
	Statement *Statement
	// Rows gives the changed rows, from the first one on at each call. They are read from the log as the loop goes on, so that they need not fit
	// in memory. A row is valid until the next one; its table is immutable, and the same pointer for all rows of one definition. An error is
	// the last that the loop gets.
	Rows func(ctx context.Context) iter.Seq2[*Row, error]
}

// Row is a changed row.
type Row struct {
	Table *schema.Table // as of the change
	// Before and After have a value for each of Table.Columns, virtual and hidden ones among them. TIMESTAMPs are in UTC. Before is nil for an inserted
	// row, After for a deleted one.
	Before, After []datum.Datum
}

// Statement changed the schema, or accounts.
type Statement struct {
	DB   string `json:"db,omitempty"` // the current database; empty: none
	Text string `json:"text"`         // UTF-8; passwords are in it as hashes only
	// User and Host are the account of the session, which is the definer of views and programs that name none.
	User string `json:"user,omitempty"`
	Host string `json:"host,omitempty"`
	// What the session had set as the statement ran, and what it depends on.
	SQLMode          string `json:"sql_mode,omitempty"`
	Collation        string `json:"collation,omitempty"`         // collation_connection
	ServerCollation  string `json:"server_collation,omitempty"`  // collation_server, which databases get
	UTF8MB4Collation string `json:"utf8mb4_collation,omitempty"` // default_collation_for_utf8mb4
	TimeZone         string `json:"time_zone,omitempty"`
	NoForeignKeyWork bool   `json:"no_foreign_key_checks,omitempty"` // foreign_key_checks = 0
	// Accounts: the statement is about accounts.
	Accounts bool `json:"accounts,omitempty"`
}

// Position is a place as MySQL's clients know it.
type Position struct {
	File   uint32
	Offset uint64
}

// File is a part of the log.
type File struct {
	Number   uint32
	First    uint64 // sequence number of its first transaction
	Size     uint64 // offset behind the last transaction so far
	CommitTS uint64 // when it was begun: none of its transactions was committed before
}

// State is which transactions the log has.
type State struct {
	Oldest uint64 // sequence number of the first one that is kept
	Next   uint64 // the one that the next transaction will get; equal to Oldest: the log is empty
	End    Position
	// CommitTS: all transactions up to it are in the log.
	CommitTS uint64
}

// Log is the log of a cluster. Safe for concurrent use.
type Log interface {
	// UUID identifies the log: it is made with it, and stays.
	UUID() [16]byte
	State(ctx context.Context) (State, error)
	// Files lists the files that are kept, the oldest first. The last one is being written.
	Files(ctx context.Context) ([]File, error)
	// Read gives the transactions from a sequence number on, which may be State.Next. The error is a *GoneError for one that is not kept, and a
	// *AheadError for one that is beyond the end.
	Read(ctx context.Context, seq uint64) (Reader, error)
	// ReadAt is Read from the transaction on that begins at a position or has it inside: replicas without GTIDs go on between two events. The end of
	// the log and that of a file are positions, too, of the transaction behind. The error is ErrNoPosition for others.
	ReadAt(ctx context.Context, at Position) (Reader, error)
	// Rotate begins a new file.
	Rotate(ctx context.Context) error
	// Purge deletes all files before one.
	Purge(ctx context.Context, before uint32) error
}

// Reader reads a log. One goroutine.
type Reader interface {
	// Next returns the next transaction, and waits for it at the end of the log. It is valid until the next call. After an error of ctx, the
	// reader can go on. Others are final; *GoneError says that the log has deleted what the reader did not read in time.
	Next(ctx context.Context) (*Transaction, error)
	Close()
}

// Sizer tells how long transactions are in MySQL's format.
type Sizer interface {
	// Header is the offset of the first transaction in a file.
	Header() uint64
	// Size is the length of a transaction, whose positions are not known yet.
	Size(ctx context.Context, t *Transaction) (uint64, error)
}

// ErrNoPosition says that the log has nothing at a position.
var ErrNoPosition = errors.New("the binary log does not have this position")

// ErrOff says that the cluster keeps no log.
var ErrOff = errors.New("the binary log is off: start the gateways with --log-bin")

// GoneError says that a transaction is not kept any more.
type GoneError struct {
	Seq, Oldest uint64
	// Anew: the log has begun anew, and has other transactions with the same numbers.
	Anew bool
}

func (e *GoneError) Error() string {
	if e.Anew {
		return "the binary log has begun anew: make a new copy of the databases, and go on from there"
	}
	return fmt.Sprintf("transaction %d was purged from the binary log, which begins with %d", e.Seq, e.Oldest)
}

// AheadError says that a transaction is beyond the end of the log.
type AheadError struct{ Seq, Next uint64 }

func (e *AheadError) Error() string {
	return fmt.Sprintf("transaction %d is not in the binary log: the next one will be %d", e.Seq, e.Next)
}
