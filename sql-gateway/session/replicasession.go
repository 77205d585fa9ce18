package session

import (
	"context"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/parse/redact"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/replication/apply"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
)

// replicaSession adapts a Session for package apply.
type replicaSession struct{ s *Session }

var _ apply.Session = replicaSession{}

// newReplicaSession returns a session for a worker of a replication channel. It writes while super_read_only is on, as MySQL's
// replicas do.
func (s *Server) newReplicaSession() replica.Session {
	txns := *s.txns
	txns.ReadOnly = func() bool { return false }
	ses := newSessionIn(s, &txns, nil)
	ses.pinInternalDefaults()
	ses.replicates, ses.quiet = true, true
	return apply.New(replicaSession{ses}, s.catalog, s.log)
}

// Txn implements apply.Session.
func (r replicaSession) Txn() *transaction.State { return r.s.txn }

// SQLMode implements apply.Session.
func (r replicaSession) SQLMode() (string, mysql.SQLMode) {
	return r.s.vars.Text("sql_mode"), r.s.parser.mode
}

// Configure implements apply.Session.
func (r replicaSession) Configure(vars map[string]string, zone *time.Location) {
	for name, val := range vars {
		r.s.vars.Set(name, val)
	}
	if _, changed := vars["sql_mode"]; changed {
		r.s.setMode(r.s.vars.Text("sql_mode"))
	}
	r.s.location = zone
}

// SetDatabase implements apply.Session.
func (r replicaSession) SetDatabase(name string) { r.s.setDB(name) }

// Prepare implements apply.Session.
func (r replicaSession) Prepare(text string) (apply.Prepared, error) {
	s := r.s
	node, err := s.parseNode(text)
	if err != nil {
		return nil, err
	}
	p := &prepared{s: s, node: node, text: text, digest: s.srv.stats.insight.Digest(text, s.parser.mode)}
	p.markers = astutil.NumberMarkers(node)
	p.kept.key = planKey{text, s.parseSettings()}
	return func(ctx context.Context, params []wire.Param) (uint64, error) {
		own := internalStatement{s, p.with(nil)}
		own.effect = writesRows
		_, affected, err := own.run(ctx, params...)
		return affected, err
	}, nil
}

// Parse implements apply.Session.
func (r replicaSession) Parse(text string) (apply.Statement, error) {
	node, err := r.s.parseNode(text)
	if isNotOneStatement(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	st := newStatement(node)
	st.effect = effect.Of(st.syntax())
	return replicaStatement{&internalStatement{r.s, st}}, nil
}

// HasRows implements apply.Session.
func (r replicaSession) HasRows(ctx context.Context, text string) (bool, error) {
	node, err := r.s.parseNode(text) // not from the text cache, whose statements have parameters in place of literals
	if err != nil {
		return false, err
	}
	query := internalStatement{r.s, newStatement(node)}
	query.effect = effect.Of(query.syntax())
	rows, _, err := query.run(ctx)
	return len(rows) > 0, err
}

// SQLError implements apply.Session.
func (replicaSession) SQLError(ctx context.Context, err error) *mysql.SQLError {
	return toSQLError(ctx, err)
}

// Retryable implements apply.Session.
func (replicaSession) Retryable(err error) bool { return clienterr.IsRetryable(err) }

// Close implements apply.Session.
func (r replicaSession) Close() { r.s.Close() }

// replicaStatement is a statement from the source's binary log.
type replicaStatement struct{ own *internalStatement }

// Node implements apply.Statement.
func (r replicaStatement) Node() ast.StmtNode { return r.own.node }

// Kind implements apply.Statement.
func (r replicaStatement) Kind() apply.Kind {
	switch {
	case r.own.effect == writesRows:
		return apply.ChangesRows
	case effect.ChangesAccounts(r.own.node):
		return apply.ChangesAccounts
	case r.own.effect == definesSchema:
		return apply.ChangesSchema
	}
	return apply.Other
}

// Run implements apply.Statement.
func (r replicaStatement) Run(ctx context.Context, text string) error {
	r.own.text = text
	_, _, err := r.own.run(ctx)
	return err
}

// Redacted implements apply.Statement.
func (r replicaStatement) Redacted() string {
	return redact.Statement(r.own.node, r.own.text, r.own.s.parser.mode)
}
