package session

import (
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/files/export"
	"github.com/scree-db/scree/sql-gateway/exec/copyto"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// checkExport returns an error if the session may not write files now. A read-only server or transaction may, as in MySQL: no
// table changes. A function or trigger may not, because its statement can be undone or repeated.
func (s *Session) checkExport() error {
	if s.txn.Inner() {
		return mysql.NewErr(mysql.ErrStmtNotAllowedInSfOrTrg, "COPY")
	}
	return nil
}

// export replaces send for COPY. It writes the rows to files, and the client receives an OK packet with their number.
func (e *execution) export(res *result) error {
	q := copyto.Query{
		Rows: res.rows, Instants: res.plan.Instants, Zone: e.s.location, Env: &e.env,
		Warn: func(message string) { e.s.warn("Warning", mysql.ErrUnknown, message) },
		Confirm: func() error {
			e.admission.markIrreversible()
			return e.s.txn.ConfirmLease(e.ctx)
		},
	}
	for _, c := range res.columns {
		q.Fields = append(q.Fields, export.Field{Name: c.Name, Type: c.Type, Computed: c.OrigTable == ""})
	}
	res.rows = nil
	rows, err := copyto.Run(e.ctx, e.exports, q, e.s.gw.Files)
	if err == nil {
		res.ok, e.m.rows, e.s.foundRows = wire.OK{Affected: rows}, rows, res.plan.foundRows(rows)
	}
	return err
}
