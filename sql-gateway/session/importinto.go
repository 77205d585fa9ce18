package session

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/exec/importinto"
	"github.com/scree-db/scree/sql-gateway/exec/show"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// importInto runs IMPORT INTO. e.node is the INSERT or LOAD DATA that implements it.
func (e *execution) importInto(p *plan) (*result, error) {
	s := e.s
	if s.txn.MultiStatement() {
		return nil, sqlerr.NotSupported("IMPORT INTO in a transaction")
	}
	imp, err := importinto.New(e.imports, s.warnOf)
	if err != nil {
		return nil, err
	}
	target, err := e.planContext().Table(e.imports.Table, privilege.Use{Need: account.Insert, Writes: true})
	if err != nil {
		return nil, err
	}
	txn, err := e.reads.Transaction(e.ctx)
	if err != nil {
		return nil, err
	}
	if err := imp.Begin(e.ctx, target.Table, txn.Scan); err != nil {
		return nil, err
	}
	if e.importing = imp; e.imports.Select != nil {
		ok, err := e.change(p)
		return &result{ok: ok}, err
	}
	job, err := s.gw.imports.Run(imp, e.imports, s.db, s.account.Plain(), func() (uint64, error) {
		ok, err := e.change(p)
		if err != nil {
			err = imp.WithRemainingRows(e.ctx, s.gw.Client, err)
		}
		return ok.Affected, err
	})
	if err != nil {
		return nil, err
	}
	return memoryResult(show.ImportJobs([]show.ImportJob{job}, nil, s.location))
}

// ImportJobs implements show.Source. Without the SUPER privilege, an account sees only its own jobs.
func (src source) ImportJobs() []show.ImportJob {
	s := src.e.s
	return slices.DeleteFunc(s.gw.imports.List(), func(j show.ImportJob) bool {
		return j.User != s.account.Plain() && !s.access().Has(account.Super)
	})
}
