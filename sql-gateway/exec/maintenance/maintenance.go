// Package maintenance runs the statements that look after tables: CHECK, CHECKSUM, OPTIMIZE and REPAIR TABLE.
//
// They read tables with queries of their own, which the stores evaluate as those of clients. What a statement does not do here it says in
// its result, as MySQL's engines do.
package maintenance

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/exec/show"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Session is what the statements ask of the session.
type Session interface {
	// Table finds a table and keeps it from being changed. An empty db is the current one.
	Table(db, name string) (*schema.Table, error)
	// Row evaluates a query of one row, each value as text. All queries of a statement read the same snapshot.
	Row(ctx context.Context, query string) ([]string, error)
	// CheckInverted says of each FULLTEXT and multi-valued index that does not match the rows what is wrong with it.
	CheckInverted(ctx context.Context, t *schema.Table) ([]string, error)
	// Analyze measures a table anew.
	Analyze(ctx context.Context, t *schema.Table) error
	// Warn adds a warning to the statement's.
	Warn(err error)
}

// Run runs a statement.
func Run(ctx context.Context, s Session, stmt ast.StmtNode) (*show.Result, error) {
	switch stmt := stmt.(type) {
	case *ast.AnalyzeTableStmt:
		analyze := func(ctx context.Context, s Session, t *schema.Table) ([]message, error) {
			return []message{done}, s.Analyze(ctx, t)
		}
		if len(stmt.PartitionNames) > 0 { // statistics are those of the whole table
			analyze = onPartitions(stmt.PartitionNames, analyze)
		}
		return each(ctx, s, "analyze", stmt.TableNames, analyze)
	case *ast.OptimizeTableStmt:
		return each(ctx, s, "optimize", stmt.Tables, optimize)
	case *dialect.TableStmt:
		if stmt.Op == "checksum" {
			return checksums(ctx, s, stmt)
		}
		do := map[string]upkeep{"check": check, "optimize": optimize, "repair": repair}[stmt.Op]
		if stmt.OfPartitions {
			do = onPartitions(stmt.Partitions, do)
		}
		return each(ctx, s, stmt.Op, stmt.Tables, do)
	}
	return nil, sqlerr.StatementNotSupported(stmt.Text())
}

var (
	messageColumns  = []string{"Table", "Op", "Msg_type", "Msg_text"}
	checksumColumns = []string{"Table", "#Checksum"}
)

// Fields are the columns of a statement's result.
func Fields(stmt ast.StmtNode) []planner.Field {
	if t, ok := stmt.(*dialect.TableStmt); ok && t.Op == "checksum" {
		return show.NewResult(checksumColumns...).Fields
	}
	return show.NewResult(messageColumns...).Fields
}

// message is a line about a table: its type is status, note, warning or error.
type message struct{ kind, text string }

var done = message{"status", "OK"}

// upkeep looks after a table and says what there is to say about it.
type upkeep func(ctx context.Context, s Session, t *schema.Table) ([]message, error)

// onPartitions does to a table what is asked for some of its partitions, if it has them. All are looked after together.
func onPartitions(names []ast.CIStr, do upkeep) upkeep {
	return func(ctx context.Context, s Session, t *schema.Table) ([]message, error) {
		problem := ""
		switch p := t.Partitioning; {
		case p == nil:
			problem = "Partition management on a not partitioned table is not possible"
		case slices.ContainsFunc(names, func(n ast.CIStr) bool { return p.Find(n.O) < 0 }):
			problem = fmt.Sprintf("Error in list of partitions to %s.%s", t.DB, t.Name)
		default:
			return do(ctx, s, t)
		}
		return []message{{"Error", problem}, {"status", "Operation failed"}}, nil
	}
}

// each does the same for each table. What is wrong with one of them stands in the result, and the next one follows.
func each(ctx context.Context, s Session, op string, names []*ast.TableName, do upkeep) (*show.Result, error) {
	res := show.NewResult(messageColumns...)
	for _, name := range names {
		t, err := s.Table(name.Schema.O, name.Name.O)
		var lines []message
		switch {
		case err != nil && !isAbsent(err):
			return nil, err
		case err != nil:
			lines = []message{{"Error", err.Error()}, {"status", "Operation failed"}}
		case t.Virtual || t.View != nil && op != "check":
			lines = []message{{"Error", sqlerr.New(mysql.ErrWrongObject, t.DB, t.Name, "BASE TABLE").Error()}, {"status", "Operation failed"}}
		default:
			if lines, err = do(ctx, s, t); err != nil {
				return nil, err
			}
		}
		full := name.Schema.O + "." + name.Name.O
		if t != nil {
			full = t.DB + "." + t.Name
		}
		for _, m := range lines {
			res.Add(strings.TrimPrefix(full, "."), op, m.kind, m.text)
		}
	}
	return res, nil
}

// isAbsent reports whether there is no such table.
func isAbsent(err error) bool {
	var e *sqlerr.Error
	return errors.As(err, &e) && (e.Code == mysql.ErrNoSuchTable || e.Code == mysql.ErrBadDB)
}

// optimize: rows are merged all the time, without being asked. What is left to do is to count them.
func optimize(ctx context.Context, s Session, t *schema.Table) ([]message, error) {
	return []message{{"note", "Table does not support optimize, doing analyze instead"}, done}, s.Analyze(ctx, t)
}

func repair(context.Context, Session, *schema.Table) ([]message, error) {
	return []message{{"note", "The storage engine for the table doesn't support repair"}}, nil
}

// check compares each index with the rows: as many entries, of the same values and keys. Of a view it tells whether its query can still be
// planned.
func check(ctx context.Context, s Session, t *schema.Table) ([]message, error) {
	if t.View != nil {
		_, err := s.Row(ctx, fmt.Sprintf("SELECT COUNT(*) FROM (SELECT * FROM %s LIMIT 0) v", nameOf(t)))
		var broken *sqlerr.Error
		if errors.As(err, &broken) {
			return []message{{"Error", broken.Message}, {"error", "Corrupt"}}, nil
		}
		return []message{done}, err
	}
	var lines []message
	for _, ix := range t.Indexes {
		if ix.Clustered {
			continue // the rows themselves
		}
		cols := make([]*schema.Column, len(ix.Columns))
		for i, p := range ix.Columns {
			cols[i] = t.Columns[p.Offset]
		}
		for _, h := range t.HandleColumns() {
			cols = append(cols, t.Columns[h])
		}
		rows, err := digest(ctx, s, t, cols, "USE INDEX ()")
		if err != nil {
			return nil, err
		}
		entries, err := digest(ctx, s, t, cols, "FORCE INDEX ("+sqlquote.Identifier(ix.Name)+")")
		if err != nil {
			return nil, err
		}
		if rows != entries {
			difference := entries.count + " of " + rows.count
			if rows.count == entries.count {
				difference = "other values"
			}
			lines = append(lines, message{"error", fmt.Sprintf("Index '%s' does not match the table's rows: %s", ix.Name, difference)})
		}
	}
	wrong, err := s.CheckInverted(ctx, t)
	if err != nil {
		return nil, err
	}
	for _, text := range wrong {
		lines = append(lines, message{"error", text})
	}
	if len(lines) > 0 {
		return append(lines, message{"error", "Corrupt"}), nil
	}
	if len(t.Indexes) == 0 || len(t.Indexes) == 1 && t.Indexes[0].Clustered {
		// No index to compare with: that all rows can be read is what there is to check.
		if _, err := digest(ctx, s, t, t.Named(), ""); err != nil {
			return nil, err
		}
	}
	return []message{done}, nil
}

// contents is the number of rows, and the sum of their checksums, which does not depend on their order.
type contents struct{ count, sum string }

// digest reads the given columns of all rows.
func digest(ctx context.Context, s Session, t *schema.Table, cols []*schema.Column, hint string) (contents, error) {
	parts := make([]string, 0, 2*len(cols))
	for _, c := range cols {
		name := c.Reference()
		parts = append(parts, "ISNULL("+name+")", name)
	}
	row, err := s.Row(ctx, fmt.Sprintf("SELECT COUNT(*), IFNULL(SUM(CRC32(CONCAT_WS('|', %s))), 0) FROM %s %s", strings.Join(parts, ", "), nameOf(t), hint))
	if err != nil {
		return contents{}, err
	}
	return contents{row[0], row[1]}, nil
}

func nameOf(t *schema.Table) string {
	return sqlquote.Identifier(t.DB) + "." + sqlquote.Identifier(t.Name)
}

// checksums is CHECKSUM TABLE: equal tables have equal sums, wherever their rows are stored and in whatever order. The sums are not those of
// MySQL, which depend on its row format. QUICK asks for a sum that is kept with the table: none is.
func checksums(ctx context.Context, s Session, stmt *dialect.TableStmt) (*show.Result, error) {
	quick := len(stmt.Options) > 0 && stmt.Options[0] == "quick"
	res := show.NewResult(checksumColumns...)
	for _, name := range stmt.Tables {
		t, err := s.Table(name.Schema.O, name.Name.O)
		if err != nil && !isAbsent(err) {
			return nil, err
		}
		if err != nil {
			s.Warn(err)
			res.Add(strings.TrimPrefix(name.Schema.O+"."+name.Name.O, "."), nil)
			continue
		}
		var sum any
		if !quick && t.View == nil && !t.Virtual {
			if sum, err = checksum(ctx, s, t); err != nil {
				return nil, err
			}
		}
		res.Add(t.DB+"."+t.Name, sum)
	}
	return res, nil
}

// checksum is the sum of all rows' checksums, in 32 bits.
func checksum(ctx context.Context, s Session, t *schema.Table) (int64, error) {
	c, err := digest(ctx, s, t, t.Named(), "")
	if err != nil {
		return 0, err
	}
	sum, ok := new(big.Int).SetString(c.sum, 10)
	if !ok {
		return 0, fmt.Errorf("checksum of %s: %q", t.Name, c.sum)
	}
	return sum.And(sum, big.NewInt(math.MaxUint32)).Int64(), nil
}
