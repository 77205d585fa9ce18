package resourcegroup

import (
	"context"
	"encoding/hex"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// QueryWatch runs QUERY WATCH.
type QueryWatch struct {
	Catalog *catalog.Catalog
	Now     time.Time
	// Eval evaluates an expression and formats the result as text.
	Eval func(ast.ExprNode) (text string, null bool, err error)
	// Key returns the text, SQL digest or plan digest of the statement in text.
	Key func(text string, by ast.RunawayWatchType) (string, error)
}

// Add runs QUERY WATCH ADD, and returns the ID of the watch.
func (q QueryWatch) Add(ctx context.Context, stmt *ast.AddQueryWatchStmt) (int64, error) {
	group, err := q.group(ast.NewCIStr(schema.DefaultResourceGroup), nil)
	w := schema.RunawayWatch{Begin: q.Now.Unix()}
	for _, o := range stmt.QueryWatchOptionList {
		if err != nil {
			return 0, err
		}
		switch o.Tp {
		case ast.QueryWatchResourceGroup:
			group, err = q.group(o.ResourceGroupOption.GroupNameStr, o.ResourceGroupOption.GroupNameExpr)
		case ast.QueryWatchAction:
			w.Action, w.SwitchGroup = o.ActionOption.Type.String(), o.ActionOption.SwitchGroupName.O
		case ast.QueryWatchType:
			w.By = o.TextOption.Type.String()
			w.Text, err = q.watchKey(o.TextOption)
		}
	}
	switch {
	case err != nil:
		return 0, err
	case w.By == "":
		return 0, sqlerr.Errorf(mysql.ErrUnknown, "QUERY WATCH ADD needs one of SQL TEXT, SQL DIGEST and PLAN DIGEST")
	case w.Action == "" && group.QueryLimit == nil:
		return 0, sqlerr.Errorf(mysql.ErrUnknown,
			"QUERY WATCH ADD needs an ACTION, as the resource group `%s` has no QUERY_LIMIT", group.Name)
	case w.Action == "":
		w.Action, w.SwitchGroup = group.QueryLimit.Action, group.QueryLimit.SwitchGroup
	}
	w.Group = group.Name
	return q.Catalog.AddRunawayWatch(ctx, w)
}

// Remove runs QUERY WATCH REMOVE.
func (q QueryWatch) Remove(ctx context.Context, stmt *ast.DropQueryWatchStmt) error {
	if stmt.GroupNameStr.O != "" || stmt.GroupNameExpr != nil {
		group, err := q.group(stmt.GroupNameStr, stmt.GroupNameExpr)
		if err == nil {
			_, err = q.Catalog.RemoveRunawayWatches(ctx, func(w *schema.RunawayWatch) bool { return w.Group == group.Name })
		}
		return err
	}
	removed, err := q.Catalog.RemoveRunawayWatches(ctx, func(w *schema.RunawayWatch) bool { return w.ID == stmt.IntValue })
	if err == nil && !removed {
		err = sqlerr.Errorf(mysql.ErrUnknown, "no runaway watch with the specific ID")
	}
	return err
}

// group returns the resource group that the expression by evaluates to or, if by is nil, the named group.
func (q QueryWatch) group(named ast.CIStr, by ast.ExprNode) (*schema.ResourceGroup, error) {
	name := named.O
	if by != nil {
		var err error
		if name, _, err = q.Eval(by); err != nil {
			return nil, err
		}
	}
	if g := q.Catalog.Current().ResourceGroup(name); g != nil {
		return g, nil
	}
	return nil, schema.NoSuchResourceGroup(name)
}

// watchKey returns the key by which the watch matches statements: a text, a SQL digest or a plan digest.
func (q QueryWatch) watchKey(o *ast.QueryWatchTextOption) (string, error) {
	text, _, err := q.Eval(o.PatternExpr)
	if err != nil {
		return "", err
	}
	if !o.TypeSpecified {
		if digest, err := hex.DecodeString(text); err != nil || len(digest) != 32 {
			return "", sqlerr.Errorf(mysql.ErrUnknown, "'%s' is not a digest: expected 64 hexadecimal digits", text)
		}
		return strings.ToLower(text), nil
	}
	key, err := q.Key(text, o.Type)
	switch {
	case err != nil || o.Type != ast.WatchExact:
		return key, err
	case len(text) > watchTextMax:
		return "", sqlerr.Errorf(mysql.ErrUnknown,
			"the text is longer than %d bytes: use SIMILAR to watch its digest", watchTextMax)
	}
	return normalizeWatchText(key), nil
}
