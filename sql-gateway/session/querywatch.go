package session

import (
	"encoding/hex"
	"reflect"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/show"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
)

// queryWatch runs QUERY WATCH.
type queryWatch struct{ *execution }

// watchAddResult returns an empty result with the columns of QUERY WATCH ADD.
func watchAddResult() *show.Result { return show.NewResult("#WATCH_ID") }

func (q queryWatch) add(stmt *ast.AddQueryWatchStmt) (*result, error) {
	group, err := q.group(ast.NewCIStr(schema.DefaultResourceGroup), nil)
	w := schema.RunawayWatch{Begin: time.Now().Unix()}
	for _, o := range stmt.QueryWatchOptionList {
		if err != nil {
			return nil, err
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
		return nil, err
	case w.By == "":
		return nil, sqlError(mysql.ErrUnknown, "QUERY WATCH ADD needs one of SQL TEXT, SQL DIGEST and PLAN DIGEST")
	case w.Action == "" && group.QueryLimit == nil:
		return nil, sqlError(mysql.ErrUnknown,
			"QUERY WATCH ADD needs an ACTION, as the resource group `%s` has no QUERY_LIMIT", group.Name)
	case w.Action == "":
		w.Action, w.SwitchGroup = group.QueryLimit.Action, group.QueryLimit.SwitchGroup
	}
	w.Group = group.Name
	id, err := q.s.srv.catalog.AddRunawayWatch(q.ctx, w)
	if err != nil {
		return nil, err
	}
	t := watchAddResult()
	t.Add(id)
	return memoryResult(t)
}

func (q queryWatch) remove(stmt *ast.DropQueryWatchStmt) error {
	if stmt.GroupNameStr.O != "" || stmt.GroupNameExpr != nil {
		group, err := q.group(stmt.GroupNameStr, stmt.GroupNameExpr)
		if err == nil {
			_, err = q.s.srv.catalog.RemoveRunawayWatches(q.ctx, func(w *schema.RunawayWatch) bool { return w.Group == group.Name })
		}
		return err
	}
	removed, err := q.s.srv.catalog.RemoveRunawayWatches(q.ctx, func(w *schema.RunawayWatch) bool { return w.ID == stmt.IntValue })
	if err == nil && !removed {
		err = sqlError(mysql.ErrUnknown, "no runaway watch with the specific ID")
	}
	return err
}

// group returns the resource group that the expression by evaluates to or, if by is nil, the named group.
func (q queryWatch) group(named ast.CIStr, by ast.ExprNode) (*schema.ResourceGroup, error) {
	name := named.O
	if by != nil {
		var err error
		if name, _, err = evaluator(q).valueText(by); err != nil {
			return nil, err
		}
	}
	if g := q.s.srv.catalog.Current().ResourceGroup(name); g != nil {
		return g, nil
	}
	return nil, schema.NoSuchResourceGroup(name)
}

// watchKey returns the key by which the watch matches statements: a text, a SQL digest or a plan digest.
func (q queryWatch) watchKey(o *ast.QueryWatchTextOption) (string, error) {
	text, _, err := evaluator(q).valueText(o.PatternExpr)
	if err != nil {
		return "", err
	}
	if !o.TypeSpecified {
		if digest, err := hex.DecodeString(text); err != nil || len(digest) != 32 {
			return "", sqlError(mysql.ErrUnknown, "'%s' is not a digest: expected 64 hexadecimal digits", text)
		}
		return strings.ToLower(text), nil
	}
	st, err := q.s.parse(text)
	switch {
	case err != nil:
		return "", err
	case st == nil:
		return "", errCode(mysql.ErrEmptyQuery)
	case o.Type == ast.WatchSimilar:
		return q.s.srv.stats.insight.Digest(st.digestText(), q.s.parser.mode).Hash, nil
	case o.Type == ast.WatchPlan:
		return q.planDigestOf(st)
	case len(text) > watchTextMax:
		return "", sqlError(mysql.ErrUnknown,
			"the text is longer than %d bytes: use SIMILAR to watch its digest", watchTextMax)
	}
	return normalizeWatchText(st.text), nil
}

// planDigestOf plans a statement and returns its plan digest.
func (q queryWatch) planDigestOf(st *statement) (string, error) {
	if len(st.params) == 0 && astutil.NumberMarkers(st.node) > 0 { // markers that replace literals already have values in params
		return "", errNotSupported("watching the plan of a statement with parameters")
	}
	if err := q.s.checkPrivileges(st); err != nil {
		return "", err
	}
	st.effect = effects[reflect.TypeOf(st.node)]
	e := q.s.newExecution(q.ctx, st, new(measurement), nil, 1)
	node, err := e.nodeToPlan()
	if err != nil {
		return "", err
	}
	if node == nil {
		return "", sqlError(mysql.ErrUnknown, "the statement has no plan")
	}
	p, err := e.optimize(e.planContext(), node)
	if err != nil {
		return "", err
	}
	return planDigest(q.s.srv.stats.insight, p.Query), nil
}
