package apply

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/sql-gateway/session"
)

// alteration is an ALTER TABLE of a table with rows. The log does not have the values that it writes.
type alteration struct {
	node         *ast.AlterTableStmt
	st           *replica.Statement
	old, altered *schema.Table
}

var errUpdatesFirst = errors.New("rows must be updated before the table is altered")

// repeat runs a statement of the source under the context recorded. It sets st.Unverified if that may change values.
func (a *Applier) repeat(ctx, recorded context.Context, st *replica.Statement, s *session.InternalStatement, text string) error {
	repetition := catalog.Repetition{
		TruncatesFractions: st.TruncatesFractions, RoundsLikeMySQL: !st.Source.Scree, KeepsGenerated: !st.Source.Scree,
		Started: func(job int64) { st.Job = job },
	}
	run := func() error { return a.run(catalog.WithRepetition(recorded, repetition), st, s, text) }
	n := asAlteration(s.Node())
	if n == nil || st.Source.Scree {
		return run()
	}
	name := sqlquote.Identifier(schema.DatabaseOf(n.Table, st.DB)) + "." + sqlquote.Identifier(n.Table.Name.O)
	if rows, _, err := a.ses.Query(ctx, "SELECT 1 FROM "+name+" LIMIT 1"); err != nil {
		return a.describeStatementError(ctx, st, text, err)
	} else if len(rows) == 0 {
		return run()
	}
	var updates []string
	repetition.Check = func(old, altered *schema.Table) error {
		x := alteration{n, st, old, altered}
		st.Unverified = st.Unverified || !x.preservesValues()
		if updates = nil; x.sourceMethod() == byCopy {
			updates = x.copyUpdates()
		}
		if len(updates) > 0 {
			return errUpdatesFirst // they cannot run while the statement has the table locked
		}
		return nil
	}
	if err := run(); len(updates) == 0 {
		return err
	}
	for _, update := range updates { // they need no record, because they are idempotent
		prepared, err := a.ses.Prepare(update)
		if err == nil {
			_, _, err = prepared.Run(ctx)
		}
		if err != nil {
			return a.describeStatementError(ctx, st, text, err)
		}
	}
	repetition.Check = nil
	return run()
}

// selectsRowsByPartition reports whether the effect of a statement depends on which partition a row is in. Servers differ in that.
func selectsRowsByPartition(node ast.StmtNode) bool {
	n, ok := node.(*ast.AlterTableStmt)
	return ok && slices.ContainsFunc(n.Specs, func(s *ast.AlterTableSpec) bool {
		return s.Tp == ast.AlterTableTruncatePartition && !s.OnAllPartitions || s.Tp == ast.AlterTableExchangePartition ||
			s.Tp == ast.AlterTableDropPartition || s.Tp == ast.AlterTableReorganizePartition
	})
}

// preservesValues reports whether all servers are known to have the same values after the statement.
func (x *alteration) preservesValues() bool {
	e := schema.Execution{
		MayCopy: x.sourceMethod() != inPlace, Strict: mysql.SQLMode(x.st.SQLMode).HasStrictMode(),
		ZoneHasTransitions: strings.Trim(x.st.TimeZone, "+-:0123456789") != "",
	}
	if x.old.Engine != x.altered.Engine || len(schema.ComputedColumns(x.old, x.altered, e)) > 0 ||
		e.MayCopy && len(x.copyUpdates()) > 0 {
		return false
	}
	return !slices.ContainsFunc(x.altered.Named(), func(c *schema.Column) bool {
		return x.old.ColumnByID(c.ID) == nil && x.convertsDefault(c) || e.MayCopy && len(c.Type.Elems) > 0 && c.RepeatsMember()
	})
}

// convertsDefault reports whether the statement spells the default of the new column c in another way than its value.
func (x *alteration) convertsDefault(c *schema.Column) bool {
	for _, spec := range x.node.Specs {
		for _, def := range spec.NewColumns {
			v, negative, _ := defaultLiteral(def)
			if v == nil || v.Kind() == driver.KindNull || !strings.EqualFold(def.Name.Name.O, c.Name) {
				continue
			}
			text, stored := fmt.Sprint(v.GetValue()), c.Default
			if negative {
				text = "-" + text
			}
			if !c.IsString() {
				text, stored = withoutTrailingZeros(text), withoutTrailingZeros(stored)
			}
			introduced := v.Type.GetFlag()&mysql.UnderScoreCharsetFlag != 0
			return text != stored || introduced || v.Kind() == driver.KindFloat64 || len(c.Type.Elems) > 0 && v.Kind() != driver.KindString
		}
	}
	return false
}

func withoutTrailingZeros(number string) string {
	if !strings.Contains(number, ".") {
		return number
	}
	return strings.TrimSuffix(strings.TrimRight(number, "0"), ".")
}

// asAlteration returns the ALTER TABLE that has the same effect on rows at the source as node, or nil.
func asAlteration(node ast.StmtNode) *ast.AlterTableStmt {
	index := func(table *ast.TableName, spec *ast.AlterTableSpec, how *ast.IndexLockAndAlgorithm) *ast.AlterTableStmt {
		specs := []*ast.AlterTableSpec{spec}
		if how != nil {
			specs = append(specs, &ast.AlterTableSpec{Tp: ast.AlterTableAlgorithm, Algorithm: how.AlgorithmTp, LockType: how.LockTp})
		}
		return &ast.AlterTableStmt{Table: table, Specs: specs}
	}
	switch n := node.(type) {
	case *ast.AlterTableStmt:
		return n
	case *ast.CreateIndexStmt:
		return index(n.Table, &ast.AlterTableSpec{Tp: ast.AlterTableAddConstraint, Constraint: &ast.Constraint{Tp: ast.ConstraintIndex}},
			n.LockAlg)
	case *ast.DropIndexStmt:
		return index(n.Table, &ast.AlterTableSpec{Tp: ast.AlterTableDropIndex}, n.LockAlg)
	}
	return nil
}
