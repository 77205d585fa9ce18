package session

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/storage/kvclient"
)

// The tests that need a cluster are in package session_test, because package sqlserver imports this one. This file gives them
// access to single steps of the pipeline.

const CodeAsOf = codeAsOf

// NewSession returns a session without a client, with the defaults of clients.
func (g *Gateway) NewSession() *Session { return newSession(g, g.Transactions, nil) }

// Descriptions returns the shared descriptions of a text, one for each combination of parse settings.
func (g *Gateway) Descriptions(text string) (out []any) {
	g.descriptions.mu.RLock()
	defer g.descriptions.mu.RUnlock()
	for key, d := range g.descriptions.byText {
		if key.text == text {
			out = append(out, d)
		}
	}
	return out
}

// Checker returns the privilege checker of a session of an account.
func (g *Gateway) Checker(as account.Name) *privilege.Checker {
	return (&Session{gw: g, principal: principal{account: as}}).checker()
}

// PrivilegeCheck returns the check that an account passes in db at each execution of a prepared statement with a cached plan.
func (g *Gateway) PrivilegeCheck(as account.Name, db string, node ast.StmtNode, uses *privilege.List) func() error {
	s, st := &Session{gw: g, db: db, principal: principal{account: as}}, &statement{node: node, cache: &planCache{}}
	return func() error {
		if err := s.checkPrivileges(st); err != nil {
			return err
		}
		return s.authorizeAll(uses)
	}
}

func (s *Session) Txn() *transaction.State { return s.txn }

func (s *Session) SetVariable(name, val string) { s.vars.Set(name, val) }

func (s *Session) PrepareInternal(text string) (*InternalStatement, error) {
	return s.prepareInternal(text)
}

// Execute runs a statement, and calls onRows in place of sending a result set.
func (s *Session) Execute(ctx context.Context, text string, onRows func()) error {
	st, err := s.parse(text)
	if err != nil {
		return err
	}
	st.rowSink = func(res *result) error {
		onRows()
		return res.rows.Close()
	}
	return s.execute(ctx, st, wire.Inner(nil))
}

// RunUncommitted makes one attempt to run DML. It returns the transaction, which is still open, and the number of affected rows.
func (s *Session) RunUncommitted(ctx context.Context, text string) (*transaction.Transaction, uint64, error) {
	st, err := s.prepareInternal(text)
	if err != nil {
		return nil, 0, err
	}
	e := s.newExecution(ctx, st.statement, new(measurement), nil, 1)
	res, err := e.runOrUndo()
	if err != nil {
		return nil, 0, err
	}
	e.txn.EndStatement()
	return e.txn, res.ok.Affected, nil
}

// PriorityOf returns the priority that the resource groups give a statement, as if it were DML.
func (s *Session) PriorityOf(ctx context.Context, text string) (uint64, error) {
	st, err := s.parse(text)
	if err != nil {
		return 0, err
	}
	st.effect = effect.WritesRows
	m := new(measurement)
	defer s.endGoverned(m)
	if err := s.govern(ctx, st, m); err != nil {
		return 0, err
	}
	return s.resourceControl().OverridePriority, nil
}

// Replicas returns the replicas that a query asks for 4,096 bytes.
func (s *Session) Replicas(ctx context.Context) kvclient.ReadFrom {
	return s.newExecution(ctx, &statement{node: &ast.SelectStmt{}}, new(measurement), nil, 1).reads.Replicas(4096)
}
