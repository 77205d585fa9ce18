package session

import (
	"context"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/cluster/backup"
	"github.com/scree-db/scree/sql-gateway/exec/show"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// backUpOrRestore runs BACKUP and RESTORE. For RESTORE, as holds the new names of the tables or databases.
func (e *execution) backUpOrRestore(stmt, as *ast.BRIEStmt) (*result, error) {
	s := e.s
	if stmt.Kind != ast.BRIEKindBackup && stmt.Kind != ast.BRIEKindRestore {
		return nil, sqlerr.StatementNotSupported(e.text)
	}
	b, err := s.gw.Backups.Open(stmt, s.location)
	if err != nil {
		return nil, err
	}
	if err := s.txn.Commit(e.ctx); err != nil {
		return nil, err
	}
	if stmt.Kind == ast.BRIEKindRestore {
		if err := s.readOnlyServer(); err != nil {
			return nil, err
		}
		release, err := e.shareInstance()
		if err != nil {
			return nil, err
		}
		defer release()
	}
	names, err := backup.NamesOf(stmt, s.db)
	if err != nil {
		return nil, err
	}
	if running := s.groups.running.Load(); running != nil {
		b.Location = objectstore.Paced(b.Location, running.Yield)
	}
	if stmt.Kind == ast.BRIEKindBackup {
		return e.backUp(b, names)
	}
	return e.restore(b, names, as)
}

func (e *execution) backUp(b *backup.Statement, names []schema.TableName) (*result, error) {
	res, begin := show.BackupResult(ast.BRIEKindBackup), time.Now().In(e.s.location)
	if snapshot := e.s.txn.Snapshot(); snapshot != nil && b.At == 0 {
		b.At = snapshot.TS
	}
	m, err := b.BackUp(e.ctx, names, e.s.resourceControl)
	if err != nil {
		return nil, err
	}
	_, size := m.Size()
	res.Add(b.Location.String(), size, int64(m.TS), begin, begin)
	return memoryResult(res)
}

func (e *execution) restore(b *backup.Statement, names []schema.TableName, as *ast.BRIEStmt) (*result, error) {
	res, begin := show.BackupResult(ast.BRIEKindRestore), time.Now().In(e.s.location)
	if err := e.s.txn.CheckSnapshot(); err != nil {
		return nil, err
	}
	to, err := backup.NamesOf(as, e.s.db)
	if err != nil {
		return nil, err
	}
	replaced := to
	if len(to) == 0 {
		replaced = []schema.TableName{{}} // all databases
	}
	if err := e.warnChannels("RESTORE", replaced); err != nil {
		return nil, err
	}
	done, err := b.Restore(e.ctx, names, to, e.s.warnOf)
	if err != nil {
		return nil, err
	}
	res.Add(b.Location.String(), done.Bytes, int64(done.BackupTS), int64(done.ClusterTS), begin, begin)
	return memoryResult(res)
}

// BackupSchedules implements show.Source.
func (src source) BackupSchedules(ctx context.Context) ([]*backup.Schedule, uint64, error) {
	return src.e.s.gw.Backups.Schedules(ctx)
}
