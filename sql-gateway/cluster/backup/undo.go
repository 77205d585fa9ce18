package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// undoTimeout bounds the rollback of a failed restore.
const undoTimeout = time.Minute

// additions records, in order, the schema objects that a restore has created.
type additions struct {
	catalog *catalog.Catalog
	list    []addition
}

// addition is one created object. kind is TABLE, VIEW, DATABASE or the kind of a routine. id is set for tables only.
type addition struct {
	kind string
	schema.TableName
	id int64
}

func (a *additions) add(kind string, name schema.TableName, id int64) {
	a.list = append(a.list, addition{kind, name, id})
}

// undo drops the objects in reverse order, even if ctx is done.
func (a *additions) undo(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(schema.WithoutForeignKeyChecks(context.WithoutCancel(ctx)), undoTimeout)
	defer cancel()
	var errs []error
	for _, x := range slices.Backward(a.list) {
		if err := a.remove(ctx, &x); err != nil {
			errs = append(errs, fmt.Errorf("cannot drop restored %s %s.%s: %w", x.kind, x.DB, x.Name, err))
		}
	}
	return errors.Join(errs...)
}

func (a *additions) remove(ctx context.Context, x *addition) error {
	now := a.catalog.Current()
	text := "DROP " + x.kind + " " + sqlquote.Identifier(x.DB)
	if x.Name != "" {
		text += "." + sqlquote.Identifier(x.Name)
	}
	ctx = changes.WithChange(ctx, &changes.SchemaChange{Statement: &changes.Statement{DB: x.DB, Text: text, NoForeignKeyWork: true}})
	switch x.kind {
	case "DATABASE":
		if len(now.Tables(x.DB))+len(now.Routines(x.DB)) > 0 { // another session has created objects in it
			return nil
		}
		_, _, err := a.catalog.DropDatabase(ctx, &ast.DropDatabaseStmt{Name: ast.NewCIStr(x.DB)})
		return err
	case "TABLE", "VIEW":
		if t, err := now.Table(x.DB, x.Name); err != nil || x.id != 0 && t.ID != x.id { // another session dropped or replaced it
			return nil //nolint:nilerr // the object is already gone
		}
		name := &ast.TableName{Schema: ast.NewCIStr(x.DB), Name: ast.NewCIStr(x.Name)}
		_, err := a.catalog.DropTables(ctx, &ast.DropTableStmt{IsView: x.kind == "VIEW", Tables: []*ast.TableName{name}})
		return err
	}
	return a.catalog.DropRoutine(ctx, x.kind, x.DB, x.Name)
}
