package ddl

import (
	"context"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
)

// withCharset returns stmt with collation_server as its collation if it specifies neither a character set nor a collation.
func (s *Statement) withCharset(stmt *ast.CreateDatabaseStmt) *ast.CreateDatabaseStmt {
	for _, o := range stmt.Options {
		if o.Tp == ast.DatabaseOptionCharset || o.Tp == ast.DatabaseOptionCollate {
			return stmt
		}
	}
	c := *stmt
	c.Options = append(slices.Clip(stmt.Options),
		&ast.DatabaseOption{Tp: ast.DatabaseOptionCollate, Value: s.Vars.Text("collation_server")})
	return &c
}

func (s *Statement) dropDatabase(ctx context.Context, stmt *ast.DropDatabaseStmt) ([]schema.Warning, error) {
	n, warnings, err := s.Catalog.DropDatabase(ctx, stmt)
	if err == nil && strings.EqualFold(s.DB, stmt.Name.O) {
		s.SetDB("")
	}
	s.affected = uint64(n)
	return warnings, err
}

// flashback executes FLASHBACK CLUSTER TO. It opens a transaction at the target timestamp, which protects the versions that it
// reads from garbage collection.
func (s *Statement) flashback(ctx context.Context, stmt *ast.FlashBackToTimestampStmt) ([]schema.Warning, error) {
	if len(stmt.Tables) > 0 || stmt.DBName.O != "" {
		return nil, schema.NotSupported("FLASHBACK of single databases and tables")
	}
	if !s.Vars.At(sysvar.SQLLogBin).On {
		return nil, schema.NotSupported("FLASHBACK CLUSTER with sql_log_bin = 0")
	}
	ts := stmt.FlashbackTSO
	if stmt.FlashbackTS != nil {
		var err error
		if ts, err = s.Timestamp(stmt.FlashbackTS); err != nil {
			return nil, err
		}
	}
	historical, err := s.Txn.OpenAt(ctx, ts)
	if err != nil {
		return nil, err
	}
	defer s.Txn.Rollback()
	return s.Catalog.Flashback(ctx, ts, historical.Snapshot.Schema)
}
