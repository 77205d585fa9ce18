// Package bind resolves the names of a statement and infers its types: it makes the logical plan. A Context has what that takes of
// the session. The files are named for the parts of a statement.
package bind

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/storage/kvclient"
)

// Context is what planning a statement needs from its session.
type Context struct {
	Schema Schema
	// Authorizer decides on each table and column that is resolved. Without one, no name resolves.
	Authorizer Authorizer
	DB         string // current database
	Vars       scalar.Vars
	Params     []datum.Datum // values of ? markers
	// ParamTypes are the types of Params.
	ParamTypes []*tipb.FieldType
	Markers    scalar.MarkerKind
	// CurrentCollation is the value of @@collation_connection if the statement was prepared with another, which Vars reports.
	CurrentCollation string
	// KeepsLocks: locks of rows matter, because the statement changes others, or is one of several in a transaction.
	KeepsLocks bool
	// LocksReads: blocks without a locking clause have one that says FOR SHARE, as the transaction is SERIALIZABLE.
	LocksReads bool
	// RangeLocks is set if a change or a locking read locks the key ranges that it scans.
	RangeLocks bool
	// LocksSources is set for a query that locks those ranges without a locking clause, such as a subquery of SET.
	LocksSources bool
	// AsOf: the statement reads at the time that its AS OF clauses name. Without, they are refused.
	AsOf bool
	// WithoutAsOf, unless it is nil, is the error for a table outside of views that has no AS OF clause.
	WithoutAsOf error
	// Stored: the rows of the query are stored and not shown. Quotients and averages keep all digits that were computed.
	Stored bool
	// Exported is set if the rows of the query are written to files, which have TIMESTAMPs as instants.
	Exported bool
	// StrictResult is set for a stored program's SELECT ... INTO that fails if its select list loses data; see strictResult.
	StrictResult bool
	// DeclaresColumns is set if the types of the result become those of a table's columns; see builder.anyValue.
	DeclaresColumns bool
	// ShowsRequests is set if the DAG requests are for a client, which gets sums of DOUBLE as numbers instead of exact states.
	ShowsRequests bool
	// WholeRow, if not nil, is a * that includes invisible columns.
	WholeRow *ast.WildCardField
	// RowByRow keeps subqueries that defer errors other than 1242 from becoming joins.
	RowByRow bool
	// AssumesLowHandles allows a plan that needs a fallback if a table has a handle of 2^63 or more; see access.Finder.LowHandles.
	AssumesLowHandles bool
	// InlinesOnly makes a call of a stored function an error unless it can be inlined.
	InlinesOnly bool
	// Expr evaluates constants while planning; its flags and modes go into the DAGs.
	Expr *expr.Context
	// Records and Keys let the planner look at stored data. Either may be nil.
	Records RecordSampler
	Keys    KeyCounter
	// InView, if not nil, has Schema find tables as views do, to which temporary ones are unknown, until the function is called
	// that it returns.
	InView func() (leave func())
	// IsPrivate, if not nil, reports whether Schema finds a table by this name that only the session sees.
	IsPrivate func(db, name string) bool
	// Shows, if not nil, reports whether the user may know of a table's column.
	Shows func(db, table, column string) bool
	// NewView is nil unless the statement is the query of a view that is being created.
	NewView *ViewNames
	// Views, if not nil, knows the materialized views. Otherwise they are read like ordinary views.
	Views Views
	// Files is nil where the table functions that read files are refused.
	Files Files
	// Outline, if not nil, replaces the hints about indexes and joins.
	Outline *schema.Outline
	// Underestimate, if not nil, stopped the previous plan of the statement.
	Underestimate *logical.UnderestimateError
	// Built, if not nil, is called with each expression that has been bound.
	Built func(ast.ExprNode, *scalar.Expr)

	view   *privilege.View // the view whose query is being bound, or nil
	places map[int]place   // of the parameters, by their numbers; nil if none has one
}

// RecordSampler reads records for the planner, which looks at some before it orders a large join.
type RecordSampler interface {
	// SampleRecords reads columns of records by their keys. ok is false if that fails.
	SampleRecords(t *schema.Table, keys [][]byte, columns []int) (_ column.Batch, ok bool)
}

// KeyCounter counts keys where statistics cannot know how many there are.
type KeyCounter interface {
	// CountKeys counts the keys in ranges, up to about most. ok is false if that takes too long.
	CountKeys(ranges []kvclient.KeyRange, most int) (n int, ok bool)
}

func (c *Context) shows(n *name) bool {
	return c.Shows == nil || n.origName == "" || c.Shows(n.origDB, n.origTable, n.origName)
}

// hideTemporary makes Schema find only permanent tables, until leave is called.
func (c *Context) hideTemporary() (leave func()) {
	if c.InView == nil {
		return func() {}
	}
	return c.InView()
}

// Schema finds tables. Errors are *Error with MySQL's code (1049 unknown database, 1146 no such table).
type Schema interface {
	Table(db, name string) (*schema.Table, error)
	// Stats tells what is known of a table's contents; ok is false if nothing is.
	Stats(table int64) (_ catalog.TableStats, ok bool)
	// LoadHistograms returns the complete values of statistics that are evicted. If that fails, it warns and returns nil.
	LoadHistograms(table int64) *statistics.Table
	// Analyzed reports whether ANALYZE has seen the table's rows.
	Analyzed(t *schema.Table) bool
}
