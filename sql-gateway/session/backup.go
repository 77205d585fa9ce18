package session

import (
	"path/filepath"
	"strconv"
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

// backUpOrRestore runs BACKUP and RESTORE. For RESTORE, as holds the new names of the tables or databases.
func (e *execution) backUpOrRestore(stmt, as *ast.BRIEStmt) (*result, error) {
	if stmt.Kind != ast.BRIEKindBackup && stmt.Kind != ast.BRIEKindRestore {
		return nil, sqlerr.StatementNotSupported(e.text)
	}
	if e.s.srv.cfg.SafePoints == nil || e.s.srv.cfg.Etcd == nil {
		return nil, errNotSupported("%s without a placement driver", stmt.Kind)
	}
	location, at, err := e.backupLocation(stmt)
	if err != nil {
		return nil, err
	}
	if err := e.s.txn.Commit(e.ctx); err != nil {
		return nil, err
	}
	if stmt.Kind == ast.BRIEKindRestore {
		release, err := e.shareInstance()
		if err != nil {
			return nil, err
		}
		defer release()
	}
	names, err := e.backupNames(stmt)
	if err != nil {
		return nil, err
	}
	if running := e.s.groups.running.Load(); running != nil {
		location = objectstore.Paced(location, running.Yield)
	}
	res, begin := show.BackupResult(stmt.Kind), time.Now().In(e.s.location)
	if stmt.Kind == ast.BRIEKindBackup {
		if snapshot := e.s.txn.Snapshot(); snapshot != nil && at == 0 {
			at = snapshot.TS
		}
		m, err := e.backUp(location, at, names)
		if err != nil {
			return nil, err
		}
		_, size := m.Size()
		res.Add(location.String(), size, int64(m.TS), begin, begin)
		return memoryResult(res)
	}
	if err := e.s.txn.CheckSnapshot(); err != nil {
		return nil, err
	}
	to, err := e.backupNames(as)
	if err != nil {
		return nil, err
	}
	if err := e.warnChannelsOfRestore(to); err != nil {
		return nil, err
	}
	done, err := e.restoreTables(location, at, names, to)
	if err != nil {
		return nil, err
	}
	res.Add(location.String(), done.Bytes, int64(done.BackupTS), int64(done.ClusterTS), begin, begin)
	return memoryResult(res)
}

func (e *execution) backUp(to objectstore.Store, at uint64, names []schema.TableName) (*backup.Manifest, error) {
	variables, err := coordination.Variables(e.ctx, e.s.srv.cfg.Etcd)
	if err != nil {
		return nil, err
	}
	return backup.Write(e.ctx, e.s.srv.client, backup.Options{
		To: to, SafePoints: e.s.srv.cfg.SafePoints, Keyspaces: e.s.srv.cfg.Keyspaces, Logger: e.s.srv.log,
		Names: names, Control: e.s.resourceControl, Dispatch: e.backupDispatch(to),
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
		Warn: e.s.warnOf, Dispatch: e.backupDispatch(from),
	})
}

// backupDispatch has the stores do the work of a statement, and logs which way its files took.
func (e *execution) backupDispatch(location objectstore.Store) backup.Dispatch {
	return backup.Dispatch{Cluster: e.s.srv.cfg.Backups, Report: func(s backup.Summary) {
		e.s.srv.log.Info("data files of a backup or restore are done", "location", location.String(),
			"direct", s.Direct, "relayed", s.Relayed, "local", s.Local, "notes", s.Notes)
	}}
}

// backupNames returns the tables or databases that stmt lists, or nil if it covers all of them.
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

// backupLocation opens the statement's backup location and applies its options. It also returns the timestamp to back up or
// restore; 0 means the latest.
func (e *execution) backupLocation(stmt *ast.BRIEStmt) (location objectstore.Store, at uint64, err error) {
	storage := stmt.Storage
	if !objectstore.IsURL(storage) {
		storage = e.serverPath(storage)
	}
	if location, err = e.s.srv.openLocation(storage); err != nil {
		return nil, 0, err
	}
	if dir := location.String(); !objectstore.IsURL(dir) {
		if err := e.checkServerPath(dir); err != nil {
			return nil, 0, err
		}
	}
	for _, o := range stmt.Options {
		restores := stmt.Kind == ast.BRIEKindRestore
		switch {
		case o.Tp == ast.BRIEOptionRateLimit && o.UintValue > 0:
			location = objectstore.Limited(location, int64(o.UintValue))
		case o.Tp == ast.BRIEOptionEncryptionKeyFile:
			file := e.serverPath(o.StrValue)
			if err = e.checkServerPath(file); err == nil {
				location, err = objectstore.EncryptedWith(location, file)
			}
			if err != nil {
				return nil, 0, err
			}
		case o.Tp == ast.BRIEOptionBackupTimeAgo && !restores:
			at = tso.At(time.Now().Add(-time.Duration(o.UintValue)))
		case o.Tp == ast.BRIEOptionBackupTSO && !restores:
			at = o.UintValue
		case o.Tp == ast.BRIEOptionBackupTS && !restores, o.Tp == ast.BRIEOptionRestoredTS && restores:
			if at, err = strconv.ParseUint(o.StrValue, 10, 64); err == nil && at > 0 {
				continue
			}
			t, err := time.ParseInLocation(time.DateTime, o.StrValue, e.s.location)
			if err != nil {
				return nil, 0, sqlError(mysql.ErrWrongValue, "Incorrect %s value: '%s'", o.Tp, o.StrValue)
			}
			at = tso.At(t)
		default:
			return nil, 0, errNotSupported("%s with %s", stmt.Kind, o.Tp)
		}
	}
	return location, at, nil
}

// serverPath resolves a path on the gateway's machine. A relative path is relative to the secure-file-priv directory.
func (e *execution) serverPath(path string) string {
	if files := e.s.srv.cfg.Files; files != nil && !filepath.IsAbs(path) {
		return filepath.Join(files.Dir(), path)
	}
	return path
}

// checkServerPath returns an error if path is outside the secure-file-priv directory.
func (e *execution) checkServerPath(path string) error {
	if files := e.s.srv.cfg.Files; files != nil {
		if inside, err := filepath.Rel(files.Dir(), path); err == nil && filepath.IsLocal(inside) {
			return nil
		}
	}
	return sqlError(mysql.ErrOptionPreventsStatement, "%s is not below the directory that the gateway's secure-file-priv names: "+
		"use that or s3://, or `scree backup` and `scree restore`", path)
}
