package session

import (
	"context"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// authorize sets st.effect and returns an error if the session's user may not execute the statement. Every client statement passes
// through it, including each execution of a prepared statement, so checks of privileges, auditing and limits belong here.
func (s *Session) authorize(ctx context.Context, st *statement) error {
	st.effect = effect.Of(st.syntax())
	if st.effect == 0 {
		return sqlerr.StatementNotSupported(st.text)
	}
	if err := s.awaitCatalog(ctx, st.syntax()); err != nil {
		return err
	}
	if err := s.checkAccount(); err != nil {
		return err
	}
	if err := s.countStatement(st); err != nil {
		return err
	}
	if err := s.checkPrivileges(st); err != nil {
		return err
	}
	return s.checkWrite(st)
}

// checkWrite rejects a writing statement if the server or the transaction is read-only. For one that may turn out to change only
// temporary tables it sets st.readOnly instead, and tables.Table or schemaChange.run decides.
func (s *Session) checkWrite(st *statement) error {
	if st.readOnly = nil; st.exports != nil {
		return s.checkExport()
	}
	accounts := effect.ChangesAccounts(st.node)
	switch st.effect {
	case effect.ReadsRows, effect.WritesRows, effect.DefinesSchema:
	default:
		if !accounts {
			return nil
		}
	}
	inReadOnly := s.txn.ReadOnly() && !accounts
	if st.effect == effect.ReadsRows {
		return nil
	}
	refusal := s.readOnlyServer()
	if refusal == nil && inReadOnly {
		refusal = mysql.NewErr(mysql.ErrCantExecuteInReadOnlyTransaction)
	}
	if st.effect == effect.WritesRows && s.temporary.Exist() ||
		st.effect == effect.DefinesSchema && (!inReadOnly || s.endsReadOnly(st)) {
		st.readOnly = refusal
		return nil
	}
	return refusal
}

// endsReadOnly reports whether st may change a temporary table because its implicit commit ends the READ ONLY transaction.
func (s *Session) endsReadOnly(st *statement) bool {
	switch st.syntax().(type) {
	case *ast.AlterTableStmt, *ast.CreateIndexStmt, *ast.DropIndexStmt, *ast.TruncateTableStmt:
		return s.txn.MultiStatement() && s.temporary.Exist() && !s.vars.On("transaction_read_only")
	}
	return false
}

// readOnlyServer returns the error for a write if read_only or super_read_only applies to the session, and otherwise nil.
func (s *Session) readOnlyServer() error {
	switch {
	case s.gw.ReadOnly() && !s.isPeer():
		return transaction.ErrReadOnly
	case s.gw.Globals.On("read_only") && !s.access().Has(account.Super, account.ConnectionAdmin):
		return mysql.NewErr(mysql.ErrOptionPreventsStatement, "--read-only")
	}
	return nil
}

// countStatement charges a statement to the hourly quotas of the session's account.
func (s *Session) countStatement(st *statement) error {
	a := s.access().Account
	if a == nil || a.Hourly == (account.HourlyLimits{}) || s.unrestricted {
		return nil
	}
	updates := int64(0)
	if st.effect == effect.WritesRows || st.effect == effect.DefinesSchema || effect.ChangesAccounts(st.node) {
		updates = 1
	}
	return s.gw.Quotas.Use(a, time.Now(), 0, 1, updates)
}
