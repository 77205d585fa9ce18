package apply

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// The log does not have the rows that ALTER TABLE writes. Where MySQL or MariaDB may arrive at other values than Scree, the rows
// in question are either changed to the source's values beforehand, or they stop the channel. Other computed values get a warning.

// risk is one way in which the result of an ALTER TABLE can differ.
type risk struct {
	// where is the condition for the rows, before the statement, that are affected. It is empty if the definition itself is.
	where string
	// effect says what the source has done. It follows the words "The source".
	effect string
	// repair, if not empty, is the assignment that gives those rows the source's values.
	repair string
	// onlyWarns is set if no difference is known, or if it depends on a rarely changed setting that the log does not have.
	onlyWarns bool
}

// copyAgain ends the error for a statement that may have another result here.
const copyAgain = "copy the table again, or run the statement here, skip it, and compare the tables with scree import --verify"

// allRows is the condition of a risk for every row.
const allRows = "TRUE"

// alteration collects the risks of an ALTER TABLE.
type alteration struct {
	node         *ast.AlterTableStmt
	st           *replica.Statement
	old, altered *schema.Table
	method       copyMethod
	risks        []risk
}

func newAlteration(n *ast.AlterTableStmt, st *replica.Statement) *alteration {
	return &alteration{node: n, st: st}
}

var errRisks = errors.New("the rows must be examined before the table is altered")

// findRisks implements catalog.Repetition.Check. It ends the statement if there are any.
func (x *alteration) findRisks(old, altered *schema.Table) error {
	x.old, x.altered, x.risks = old, altered, nil
	x.method = x.sourceMethod()
	for _, c := range altered.Named() {
		was := x.before(c)
		x.numberingRisks(was, c)
		x.expressionRisks(was, c)
		x.repeatedHourRisks(was, c)
		x.backslashRisks(was, c)
		if was == nil {
			x.literalRisks(c)
			continue
		}
		x.conversionRisks(was, c)
		x.lenientRisks(was, c)
		x.unknownConversionRisks(was, c)
		x.copyRisks(was, c)
	}
	if altered.Engine == "blackhole" && old.Engine != altered.Engine {
		x.add(allRows, "has discarded the rows of %s.%s by changing its engine to BLACKHOLE", old.DB, old.Name)
	}
	x.partitionCollationRisks()
	x.renameRisks()
	x.computedRisk()
	if len(x.risks) > 0 {
		return errRisks
	}
	return nil
}

// before returns what a column of the altered table was before, or nil if it is new.
func (x *alteration) before(c *schema.Column) *schema.Column {
	if i := slices.IndexFunc(x.old.Columns, func(was *schema.Column) bool { return was.ID == c.ID }); i >= 0 {
		return x.old.Columns[i]
	}
	return nil
}

// describe names a column in the effect of a risk.
func (x *alteration) describe(c *schema.Column) string {
	return fmt.Sprintf("column %s of %s.%s", c.Name, x.old.DB, x.old.Name)
}

func (x *alteration) add(where, format string, args ...any) {
	x.risks = append(x.risks, risk{where: where, effect: fmt.Sprintf(format, args...)})
}

// resolveRisks returns an error if a risk without a repair applies, and otherwise runs the repairs. They may be run again.
func (a *Applier) resolveRisks(ctx context.Context, x *alteration) (err error) {
	var warnings []string
	for _, r := range x.risks {
		applies := r.where == ""
		if !applies && r.repair == "" {
			if applies, err = a.ses.HasRows(ctx, "SELECT 1 FROM "+quotedName(x.old)+" WHERE "+r.where+" LIMIT 1"); err != nil {
				return err
			}
		}
		if applies && r.onlyWarns {
			warnings = append(warnings, r.effect)
		} else if applies {
			return sqlError(mysql.ErrNotSupportedYet, "The source %s, and has not logged the values: "+copyAgain, r.effect)
		}
	}
	for _, effect := range warnings {
		a.warn(x.st, "The source %s", effect)
	}
	kept := ""
	for _, c := range x.old.Columns {
		if c.OnUpdateNow {
			kept += c.Reference() + " = " + c.Reference() + ", "
		}
	}
	for _, r := range x.risks {
		if r.repair == "" {
			continue
		}
		update, err := a.ses.Prepare("UPDATE " + quotedName(x.old) + " SET " + kept + r.repair + " WHERE " + r.where)
		if err == nil {
			_, err = update(ctx, nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
