// Package dag defines the numeric constants of coprocessor requests that the protobuf definitions leave unnamed, and the
// encoding of a request that carries a transaction's writes.
package dag

// The request types (coprocessor.Request.tp).
const (
	RequestSelect   = 103 // a tipb.DAGRequest
	RequestAnalyze  = 104 // a tipb.AnalyzeReq
	RequestChecksum = 105 // a tipb.ChecksumRequest
	RequestChanges  = 901 // a cdcpb.ChangeDataRequest; Scree's own
	// RequestColumns announces a large table, so that the store builds its columnar replica in the background. It is a
	// tipb.DAGRequest with one scan of all stored columns, and its response is empty. Scree's own.
	RequestColumns = 902
	// RequestSelectWithWrites is a tipb.DAGRequest and uncommitted writes that its scans see; Scree's own. See EncodeWithWrites.
	RequestSelectWithWrites = 903
	// RequestSelectRaw is a tipb.DAGRequest with one key-value scan, whose ranges are of raw keys; Scree's own.
	RequestSelectRaw = 904
	// RequestFiles is a DAG over files in an object store; see Files. Only Arrow Flight takes it, and only from a gateway.
	RequestFiles = 905
)

// ExchangeVersion is the version of the exchange protocol that stores report. Gateways up to 0.6.0 compare it, while later ones ask
// the table of features.
//
//  1. Tasks receive rows by hash from scans, join or group them, and return their result.
//  2. Tasks also send rows to other tasks and join broadcasts. Senders partition by range, and return keys for runtime filters.
//  3. Tasks also compute windows, sorts, grouping sets and exact percentiles.
const ExchangeVersion = 3

// The column IDs of a key-value scan: a tipb.TableScan that yields pairs as they are instead of decoding rows. Its table ID is
// ignored. Stores that predate these IDs refuse them.
const (
	ColumnKey   = -101
	ColumnValue = -102
	// ColumnKeyInKeyspace is the key without the mode and keyspace ID of API version 2.
	ColumnKeyInKeyspace = -103
	// ColumnValueLength is the length of the value in bytes.
	ColumnValueLength = -104
)

// KeyspacePrefixLen is the length of the mode and keyspace ID with which keys of API version 2 begin.
const KeyspacePrefixLen = 4

// A client of CoprocessorStream sends the gRPC header EncodingHeader with the value EncodingChunk to get rows in the encoding
// TypeChunk. A store that complies returns the same header; otherwise the rows are in TypeDefault, as TiKV streams them.
const (
	EncodingHeader = "scree-encoding"
	EncodingChunk  = "chunk"
)

// The flags of the plan in a RequestColumns. With the first three, a leader passes announcements on to its followers.
const (
	ColumnsFromLeader = 1
	// ColumnsInUse means that the scan has the columns that the leader keeps, rather than all of the table's.
	ColumnsInUse = 2
	// ColumnsScanned means that queries have scanned the columns recently.
	ColumnsScanned = 4
	// ColumnsNow asks for the segments of the request's ranges alone, and the response waits for them. Gateways of
	// release 0.5.0 send it during a load.
	ColumnsNow = 8
)

// TableColumnarReplicas names the list of a store's columnar replicas in a kvrpcpb.TiFlashSystemTableRequest. The response is a
// JSON array.
const TableColumnarReplicas = "columnar_replicas"

// AnalyzeHalves is the version of an analyze request whose sender accepts a row sample split into two halves. The response then
// holds the sketches of the first half, followed by those of the second.
const AnalyzeHalves = 100

// The bits of tipb.DAGRequest.flags: the kind of statement, and how it handles truncation, overflow and division by zero.
const (
	FlagIgnoreTruncate        = 1
	FlagTruncateAsWarning     = 1 << 1
	FlagPadCharToFullLength   = 1 << 2
	FlagInInsert              = 1 << 3
	FlagInUpdateOrDelete      = 1 << 4
	FlagInSelect              = 1 << 5
	FlagOverflowAsWarning     = 1 << 6
	FlagDivideByZeroAsWarning = 1 << 8
	FlagInLoadData            = 1 << 10
	// FlagMySQLErrors extends TiKV's protocol: functions raise MySQL's warnings and errors where TiKV raises none or different
	// ones. It also changes a result of LPAD and RPAD; executor/expr/dialect.go has the list.
	FlagMySQLErrors = 1 << 31
	// Bit 29 is FlagCurrentCollations. Bits 30, 32 and 33 belong to package executor, and 34 to 63 to executor/optimization.
)

// The bits of tipb.DAGRequest.sql_mode that the evaluation of expressions depends on.
const (
	ModeStrictTransTables      = 1 << 21
	ModeStrictAllTables        = 1 << 22
	ModeNoZeroInDate           = 1 << 23
	ModeNoZeroDate             = 1 << 24
	ModeAllowInvalidDates      = 1 << 25
	ModeErrorForDivisionByZero = 1 << 26
)
