package session

import (
	"path/filepath"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/cluster/backup"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/exec/show"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// backUpOrRestore runs BACKUP and RESTORE. as has the names that the tables or databases of a RESTORE get.
func (e *execution) backUpOrRestore(stmt, as *ast.BRIEStmt) (*result, error) {
	if stmt.Kind != ast.BRIEKindBackup && stmt.Kind != ast.BRIEKindRestore {
		return nil, sqlerr.StatementNotSupported(e.text)
	}
	if e.s.srv.cfg.SafePoints == nil || e.s.srv.cfg.Etcd == nil {
		return nil, errNotSupported("%s without a placement driver", stmt.Kind)
	}
	place, at, err := e.backupPlace(stmt)
	if err != nil {
		return nil, err
	}
	if err := e.s.txn.Commit(e.ctx); err != nil {
		return nil, err
	}
	names, err := e.backupNames(stmt)
	if err != nil {
		return nil, err
	}
	if running := e.s.groups.running.Load(); running != nil {
		place = objectstore.Paced(place, running.Yield)
	}
	res, begin := show.BackupResult(stmt.Kind), time.Now().In(e.s.location)
	if stmt.Kind == ast.BRIEKindBackup {
		m, err := e.backUp(place, at, names)
		if err != nil {
			return nil, err
		}
		_, size := m.Size()
		res.Add(place.String(), size, int64(m.TS), begin, begin)
		return memoryResult(res)
	}
	to, err := e.backupNames(as)
	if err != nil {
		return nil, err
	}
	done, err := e.restoreTables(place, at, names, to)
	if err != nil {
		return nil, err
	}
	res.Add(place.String(), done.Bytes, int64(done.BackupTS), int64(done.ClusterTS), begin, begin)
	return memoryResult(res)
}

func (e *execution) backUp(to objectstore.Store, at uint64, names []schema.TableName) (*backup.Manifest, error) {
	variables, err := coordination.Variables(e.ctx, e.s.srv.cfg.Etcd)
	if err != nil {
		return nil, err
	}
	return backup.Write(e.ctx, e.s.srv.client, backup.Options{
		To: to, SafePoints: e.s.srv.cfg.SafePoints, Keyspaces: e.s.srv.cfg.Keyspaces, Logger: e.s.srv.log, Names: names, Control: e.s.resourceControl,
		Manifest: backup.Manifest{TS: at, ClusterID: e.s.srv.cfg.ClusterID, Release: e.s.srv.cfg.Version, Variables: variables},
	})
}

func (e *execution) restoreTables(from objectstore.Store, at uint64, names, to []schema.TableName) (*backup.RestoredTables, error) {
	var renamed []backup.Renamed
	for i, name := range names {
		renamed = append(renamed, backup.Renamed{From: name, To: to[i]})
	}
	return backup.RestoreTables(e.ctx, e.s.srv.client, backup.TablesOptions{
		From: from, At: at, Names: renamed, Catalog: e.s.srv.catalog, Spill: e.s.srv.cfg.Spill,
		Warn: e.s.warnOf,
	})
}

// backupNames are the tables or databases of the statement, nil for all.
func (e *execution) backupNames(stmt *ast.BRIEStmt) (names []schema.TableName, err error) {
	for _, db := range stmt.Schemas {
		names = append(names, schema.TableName{DB: db})
	}
	for _, t := range stmt.Tables {
		name := schema.TableName{DB: schema.DatabaseOf(t, e.s.db), Name: t.Name.O}
		if name.DB == "" {
			return nil, errCode(mysql.ErrNoDB)
		}
		names = append(names, name)
	}
	return names, nil
}

// backupPlace opens the place of the statement as its options say, and gives the timestamp of the state; 0 is the newest.
func (e *execution) backupPlace(stmt *ast.BRIEStmt) (place objectstore.Store, at uint64, err error) {
	storage := stmt.Storage
	if !objectstore.IsURL(storage) {
		storage = e.serverPath(storage)
	}
	if place, err = objectstore.Open(storage); err != nil {
		return nil, 0, err
	}
	if dir := place.String(); !objectstore.IsURL(dir) {
		if err := e.checkServerPath(dir); err != nil {
			return nil, 0, err
		}
	}
	for _, o := range stmt.Options {
		restores := stmt.Kind == ast.BRIEKindRestore
		switch {
		case o.Tp == ast.BRIEOptionRateLimit && o.UintValue > 0:
			place = objectstore.Limited(place, int64(o.UintValue))
		case o.Tp == ast.BRIEOptionEncryptionKeyFile:
			file := e.serverPath(o.StrValue)
			if err = e.checkServerPath(file); err == nil {
				place, err = objectstore.EncryptedWith(place, file)
			}
			if err != nil {
				return nil, 0, err
			}
		case o.Tp == ast.BRIEOptionBackupTimeAgo && !restores:
			at = tso.At(time.Now().Add(-time.Duration(o.UintValue)))
		case o.Tp == ast.BRIEOptionBackupTSO && !restores:
			at = o.UintValue
		case o.Tp == ast.BRIEOptionBackupTS && !restores, o.Tp == ast.BRIEOptionRestoredTS && restores:
			t, err := time.ParseInLocation(time.DateTime, o.StrValue, e.s.location)
			if err != nil {
				return nil, 0, sqlError(mysql.ErrWrongValue, "Incorrect %s value: '%s'", o.Tp, o.StrValue)
			}
			at = tso.At(t)
		default:
			return nil, 0, errNotSupported("%s with %s", stmt.Kind, o.Tp)
		}
	}
	return place, at, nil
}

// serverPath is a path on this machine. One that is not absolute begins in the directory of secure-file-priv.
func (e *execution) serverPath(path string) string {
	if files := e.s.srv.cfg.Files; files != nil && !filepath.IsAbs(path) {
		return filepath.Join(files.Dir(), path)
	}
	return path
}

// checkServerPath refuses a path that is not below the directory of secure-file-priv.
func (e *execution) checkServerPath(path string) error {
	if files := e.s.srv.cfg.Files; files != nil {
		if inside, err := filepath.Rel(files.Dir(), path); err == nil && filepath.IsLocal(inside) {
			return nil
		}
	}
	return sqlError(mysql.ErrOptionPreventsStatement, "%s is not below the directory that the gateway's secure-file-priv names: "+
		"use that or s3://, or `scree backup` and `scree restore`", path)
}
