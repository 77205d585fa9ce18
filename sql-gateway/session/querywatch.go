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
)

// queryWatch runs QUERY WATCH.
type queryWatch struct{ *execution }

// watchAdded is the head of what QUERY WATCH ADD answers.
func watchAdded() *show.Result { return show.NewResult("#WATCH_ID") }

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
			w.Text, err = q.text(o.TextOption)
		}
	}
	switch {
	case err != nil:
		return nil, err
	case w.By == "":
		return nil, sqlError(mysql.ErrUnknown, "QUERY WATCH ADD needs one of SQL TEXT, SQL DIGEST and PLAN DIGEST")
	case w.Action == "" && group.QueryLimit == nil:
		return nil, sqlError(mysql.ErrUnknown, "QUERY WATCH ADD needs an ACTION, as the resource group `%s` has no QUERY_LIMIT", group.Name)
	case w.Action == "":
		w.Action, w.SwitchGroup = group.QueryLimit.Action, group.QueryLimit.SwitchGroup
	}
	w.Group = group.Name
	id, err := q.s.srv.catalog.AddRunawayWatch(q.ctx, w)
	if err != nil {
		return nil, err
	}
	t := watchAdded()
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

// group finds the resource group that a statement names, or that a variable of the user names.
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

// text is what the watch knows statements by.
func (q queryWatch) text(o *ast.QueryWatchTextOption) (string, error) {
	text, _, err := evaluator(q).valueText(o.PatternExpr)
	if err != nil {
		return "", err
	}
	if !o.TypeSpecified {
		if digest, err := hex.DecodeString(text); err != nil || len(digest) != 32 {
			return "", sqlError(mysql.ErrUnknown, "'%s' is no digest, which has 64 hexadecimal digits", text)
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
		return q.s.srv.stats.insight.Digest(st.digestible(), q.s.parser.mode).Hash, nil
	case o.Type == ast.WatchPlan:
		return q.planOf(st)
	case len(text) > watchTextMax:
		return "", sqlError(mysql.ErrUnknown, "the text has more than %d bytes: watch for its digest, with SIMILAR", watchTextMax)
	}
	return watchedText(st.text), nil
}

// planOf plans a statement for the digest of its plan.
func (q queryWatch) planOf(st *statement) (string, error) {
	if len(st.params) == 0 && numberMarkers(st.node) > 0 { // what stands for literals has its values
		return "", errNotSupported("a plan for a text with parameters")
	}
	if err := q.s.checkPrivileges(st); err != nil {
		return "", err
	}
	st.effect = effects[reflect.TypeOf(st.node)]
	e := q.s.newExecution(q.ctx, st, new(measurement), nil, 1)
	node, err := e.planned()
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
