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

// undoMax bounds the time for removing what a failed restore has added.
const undoMax = time.Minute

// additions are what a restore has added to a schema, in order.
type additions struct {
	catalog *catalog.Catalog
	list    []addition
}

// addition is a TABLE, VIEW or DATABASE, or a routine of its kind. id is that of a table.
type addition struct {
	kind string
	schema.TableName
	id int64
}

func (a *additions) add(kind string, name schema.TableName, id int64) {
	a.list = append(a.list, addition{kind, name, id})
}

// undo removes everything again, the last first, also if ctx has ended.
func (a *additions) undo(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(schema.WithoutForeignKeyChecks(context.WithoutCancel(ctx)), undoMax)
	defer cancel()
	var errs []error
	for _, x := range slices.Backward(a.list) {
		if err := a.remove(ctx, &x); err != nil {
			errs = append(errs, fmt.Errorf("%s %s.%s was added, and cannot be removed: %w", x.kind, x.DB, x.Name, err))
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
		if len(now.Tables(x.DB))+len(now.Routines(x.DB)) > 0 { // others have used it meanwhile
			return nil
		}
		_, _, err := a.catalog.DropDatabase(ctx, &ast.DropDatabaseStmt{Name: ast.NewCIStr(x.DB)})
		return err
	case "TABLE", "VIEW":
		if t, err := now.Table(x.DB, x.Name); err != nil || x.id != 0 && t.ID != x.id { // others were faster
			return nil //nolint:nilerr // it is gone, which is what is wanted
		}
		name := &ast.TableName{Schema: ast.NewCIStr(x.DB), Name: ast.NewCIStr(x.Name)}
		_, err := a.catalog.DropTables(ctx, x.DB, &ast.DropTableStmt{IsView: x.kind == "VIEW", Tables: []*ast.TableName{name}})
		return err
	}
	return a.catalog.DropRoutine(ctx, x.kind, x.DB, x.Name)
}
