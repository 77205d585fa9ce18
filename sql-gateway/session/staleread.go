package session

import (
	"errors"
	"slices"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// staleRead determines whether a query is a historical read, and at which timestamp. transaction.Snapshot lists the ways to request
// one.
type staleRead struct{ *execution }

// open opens the transaction at the query's historical timestamp. It does nothing if the query reads current data.
func (e staleRead) open() error {
	node := e.node
	if x, ok := node.(*ast.ExplainStmt); ok {
		node = x.Stmt
	}
	if node == nil || !isQuery(node) || !e.enabledBySession() && !mayContainAsOf(e.text) {
		return nil
	}
	ts, err := e.readTS(node)
	if err != nil || ts == 0 {
		return err
	}
	if sel, ok := node.(*ast.SelectStmt); ok && sel.LockInfo != nil && sel.LockInfo.LockType != ast.SelectLockNone {
		return errStaleLock
	}
	_, err = e.s.txn.OpenAt(e.ctx, ts)
	return err
}

// enabledBySession reports whether session settings can make a query without AS OF a historical read.
func (e staleRead) enabledBySession() bool {
	return e.s.txn.ReadsNext() || e.s.txn.CheckSnapshot() != nil || e.s.vars.At(sysvar.TiDBReadStaleness).Int != 0
}

// mayContainAsOf reports whether text contains "of" in any case. This cheap filter lets most queries skip the AST search for AS OF
// TIMESTAMP.
func mayContainAsOf(text string) bool {
	for i := 1; i < len(text); i++ {
		if text[i]|0x20 == 'f' && text[i-1]|0x20 == 'o' {
			return true
		}
	}
	return false
}

// readTS returns the query's historical timestamp, or 0 if the query reads current data or the open transaction's snapshot.
func (e staleRead) readTS(query ast.Node) (uint64, error) {
	var asOf []ast.ExprNode
	astutil.Each(query, func(name *ast.TableName) {
		if name.AsOf != nil {
			asOf = append(asOf, name.AsOf.TsExpr)
		}
	})
	txn := e.s.txn
	switch {
	case txn.MultiStatement() && len(asOf) > 0:
		return 0, errAsOf("as of timestamp can't be set in transaction.")
	case len(asOf) > 0:
		return e.asOfTS(asOf)
	case txn.Current() != nil || !e.enabledBySession() || !e.readsTables(query):
		return 0, nil
	}
	ts := txn.TakeReadTS()
	if n := e.s.vars.At(sysvar.TiDBReadStaleness).Int; ts == 0 && n != 0 && !txn.MultiStatement() {
		now := e.s.gw.Clock.Now()
		ts = e.safeTS(now.Add(time.Duration(n)*time.Second), now)
	}
	return ts, nil
}

// readsTables reports whether the binder finds a table in the query, or a stored function without side effects, which reads at the
// query's timestamp.
func (e staleRead) readsTables(query ast.Node) bool {
	probe := e.s.newExecution(e.ctx, e.statement, new(measurement), nil, e.attempt) // discard its warnings
	c := probe.unlockedContext()
	c.Authorizer = firstTable{statementAuthorizer{probe}}
	_, _ = planner.Optimize(c, query) // planning it again reports an error
	return len(probe.uses) > 0 || slices.ContainsFunc(probe.calls, func(r *schema.Routine) bool {
		return !functions{probe}.FunctionWrites(r.DB + "." + r.Name)
	})
}

// firstTable ends binding at the first table, before it is looked up in a schema that may be the wrong one.
type firstTable struct{ statementAuthorizer }

// Authorize implements bind.Authorizer.
func (f firstTable) Authorize(u privilege.Use) error {
	f.record(u)
	return errors.ErrUnsupported
}

// asOfTS returns the timestamp of the query's AS OF clauses, which must agree. The binder checks that every table has one.
func (e staleRead) asOfTS(clauses []ast.ExprNode) (ts uint64, err error) {
	if e.s.txn.ReadsNext() {
		e.s.txn.TakeReadTS()
		return 0, errAsOf("can't use select as of while already set transaction as of")
	}
	e.hasAsOf = true
	for i, x := range clauses {
		at, err := evaluator(e).timestamp(x)
		if err != nil {
			return 0, err
		}
		if i > 0 && at != ts {
			return 0, errMixedAsOf
		}
		ts = at
	}
	return ts, nil
}

// safeTS returns the latest timestamp between low and high that replicas can serve without contacting their leaders, or low if
// there is none.
func (e staleRead) safeTS(low, high time.Time) uint64 {
	return max(tso.At(low), min(e.s.gw.Client.SafeTS(e.ctx), tso.At(high)))
}

// boundedStaleness implements TIDB_BOUNDED_STALENESS.
func (e staleRead) boundedStaleness(low, high datum.Datum) (datum.Datum, error) {
	if low.IsNull() || high.IsNull() || low.Time() > high.Time() {
		return datum.Datum{}, nil
	}
	from, ok := low.Time().GoTime(e.s.location)
	to, valid := high.Time().GoTime(e.s.location)
	if !ok || !valid {
		return datum.Datum{}, nil
	}
	safe := tso.Time(e.safeTS(from, to)).In(e.s.location)
	return datum.NewTime(value.FromGoTime(safe, scalar.MaxFsp)), nil
}

// errAsOf returns TiDB's error 8135.
func errAsOf(cause string) error {
	return sqlerr.Errorf(codeAsOf, "invalid as of timestamp: %s", cause)
}

var errMixedAsOf = errAsOf("can not set different time in the as of")

// errStaleLock rejects a locking read at a historical timestamp. TiDB has no specific code for it either.
var errStaleLock = sqlerr.Errorf(mysql.ErrUnknown, "select lock hasn't been supported in stale read yet")

// codeAsOf is TiDB's error code for an invalid historical read.
const codeAsOf = 8135
