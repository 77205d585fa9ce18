// Package maintenance executes the table maintenance statements: ANALYZE, CHECK, CHECKSUM, OPTIMIZE and REPAIR TABLE. It also
// repairs indexes for ADMIN RECOVER INDEX and ADMIN CLEANUP INDEX (IndexRepair), and runs SPLIT TABLE (Split).
//
// The table statements read tables with internal SQL queries, which the stores evaluate like client queries. An unsupported
// operation is reported as a note in the result, as MySQL's storage engines do.
package maintenance

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/exec/show"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Session provides the operations that maintenance statements need from their session.
type Session interface {
	// Table resolves and authorizes a table of the statement, and locks it against DDL.
	Table(name *ast.TableName) (*schema.Table, error)
	// Row runs a single-row query of t and returns its values as text. All queries of one statement read the same snapshot.
	// A SET_VAR hint applies to its query.
	Row(ctx context.Context, t *schema.Table, query string) ([]string, error)
	// Env returns the environment in which package dml reads the snapshot of those queries.
	Env(ctx context.Context) (*dml.Env, error)
	// Analyze recomputes the statistics of a table.
	Analyze(ctx context.Context, t *schema.Table) error
	// Warn adds a warning to the statement's warnings.
	Warn(err error)
}

// Tables returns the tables of a maintenance statement, and the action on each.
func Tables(stmt ast.StmtNode) ([]*ast.TableName, privilege.Use) {
	rewrites := privilege.Use{Need: account.Select | account.Insert, Rule: privilege.WholeTable}
	switch stmt := stmt.(type) {
	case *ast.AnalyzeTableStmt:
		return stmt.TableNames, rewrites
	case *dialect.TableStmt:
		switch stmt.Op {
		case "check":
			return stmt.Tables, privilege.Use{Rule: privilege.Describe}
		case "checksum":
			return stmt.Tables, privilege.Use{Need: account.Select, Rule: privilege.WholeTable}
		}
		return stmt.Tables, rewrites
	}
	return nil, rewrites
}

// Run executes a maintenance statement.
func Run(ctx context.Context, s Session, stmt ast.StmtNode) (*show.Result, error) {
	switch stmt := stmt.(type) {
	case *ast.AnalyzeTableStmt:
		analyze := func(ctx context.Context, s Session, t *schema.Table) ([]message, error) {
			return []message{statusOK}, s.Analyze(ctx, t)
		}
		if len(stmt.PartitionNames) > 0 { // statistics always cover the whole table
			analyze = onPartitions(stmt.PartitionNames, analyze)
		}
		return forEachTable(ctx, s, "analyze", stmt.TableNames, analyze)
	case *dialect.TableStmt:
		if stmt.Op == "checksum" {
			return checksums(ctx, s, stmt)
		}
		do := map[string]operation{"check": check, "optimize": optimize, "repair": repair}[stmt.Op]
		if stmt.OfPartitions {
			do = onPartitions(stmt.Partitions, do)
		}
		return forEachTable(ctx, s, stmt.Op, stmt.Tables, do)
	}
	return nil, sqlerr.StatementNotSupported(stmt.Text())
}

var (
	messageColumns  = []string{"Table", "Op", "Msg_type", "Msg_text"}
	checksumColumns = []string{"Table", "#Checksum"}
)

// Fields returns the result columns of a statement.
func Fields(stmt ast.StmtNode) []logical.Field {
	if t, ok := stmt.(*dialect.TableStmt); ok && t.Op == "checksum" {
		return show.NewResult(checksumColumns...).Fields
	}
	return show.NewResult(messageColumns...).Fields
}

// message is one result row for a table. kind is status, note, warning or error.
type message struct{ kind, text string }

var statusOK = message{"status", "OK"}

// operation runs a maintenance operation on one table and returns the messages to report.
type operation func(ctx context.Context, s Session, t *schema.Table) ([]message, error)

// onPartitions wraps do with a check that the table has the named partitions. The operation still processes the whole table.
func onPartitions(names []ast.CIStr, do operation) operation {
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

// forEachTable runs do on each named table. A table that is missing or has the wrong type is reported in the result, and the
// remaining tables are still processed.
func forEachTable(ctx context.Context, s Session, op string, names []*ast.TableName, do operation) (*show.Result, error) {
	res := show.NewResult(messageColumns...)
	for _, name := range names {
		t, err := s.Table(name)
		var lines []message
		switch {
		case err != nil && !isNotFound(err):
			return nil, err
		case err != nil:
			lines = []message{{"Error", err.Error()}, {"status", "Operation failed"}}
		case t.Virtual || t.View != nil && op != "check":
			lines = []message{
				{"Error", sqlerr.New(mysql.ErrWrongObject, t.DB, t.Name, "BASE TABLE").Error()},
				{"status", "Operation failed"},
			}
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

// isNotFound reports whether err means that the table or its database does not exist.
func isNotFound(err error) bool {
	var e *sqlerr.Error
	return errors.As(err, &e) && (e.Code == mysql.ErrNoSuchTable || e.Code == mysql.ErrBadDB)
}

// optimize only analyzes the table, because the storage engine compacts data continuously.
func optimize(ctx context.Context, s Session, t *schema.Table) ([]message, error) {
	return []message{{"note", "Table does not support optimize, doing analyze instead"}, statusOK}, s.Analyze(ctx, t)
}

func repair(context.Context, Session, *schema.Table) ([]message, error) {
	return []message{{"note", "The storage engine for the table doesn't support repair"}}, nil
}

// check verifies that each index is consistent with the rows: it must have the same number of entries, with the same values and
// handles. For a view, check verifies that its query can still be planned.
func check(ctx context.Context, s Session, t *schema.Table) ([]message, error) {
	if t.View != nil {
		_, err := s.Row(ctx, t, fmt.Sprintf("SELECT COUNT(*) FROM (SELECT * FROM %s LIMIT 0) v", qualifiedName(t)))
		var broken *sqlerr.Error
		if errors.As(err, &broken) {
			return []message{{"Error", broken.Message}, {"error", "Corrupt"}}, nil
		}
		return []message{statusOK}, err
	}
	var lines []message
	if t.LacksPartitionIDs() {
		lines = append(lines, message{"error", "The partitions have no ids and may share rows with other tables: copy the table"})
	}
	for _, ix := range t.Indexes {
		if ix.Clustered {
			continue // a clustered index is the table itself
		}
		entries, rows, err := digestIndex(ctx, s, t, ix)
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
	env, err := s.Env(ctx)
	if err != nil {
		return nil, err
	}
	wrong, err := dml.CheckInverted(ctx, env, t)
	if err != nil {
		return nil, err
	}
	for _, c := range wrong {
		text := fmt.Sprintf("Index '%s' does not match the table's rows: %d entries, not %d", c.Index, c.Found, c.Want)
		lines = append(lines, message{"error", text})
	}
	if len(lines) > 0 {
		return append(lines, message{"error", "Corrupt"}), nil
	}
	if len(t.Indexes) == 0 || len(t.Indexes) == 1 && t.Indexes[0].Clustered {
		// There is no index to compare with, so only check that all rows are readable.
		if _, err := digest(ctx, s, t, t.Named(), ""); err != nil {
			return nil, err
		}
	}
	return []message{statusOK}, nil
}

// digestIndex returns the digests of an index and of the rows, which are equal if the two are consistent.
func digestIndex(ctx context.Context, s Session, t *schema.Table, ix *schema.Index) (entries, rows rowDigest, err error) {
	var cols []*schema.Column
	for _, p := range ix.Columns {
		c := t.Columns[p.Offset]
		if c.IsVirtual() || p.Length > 0 {
			// A query would take the value from the row, and skip an entry without one. So the keys are read directly.
			env, err := s.Env(ctx)
			if err != nil {
				return entries, rows, err
			}
			found, want, err := dml.DigestIndex(ctx, env, t, ix.ID)
			return digestText(found), digestText(want), err
		}
		cols = append(cols, c)
	}
	for _, h := range t.HandleColumns() {
		cols = append(cols, t.Columns[h])
	}
	if rows, err = digest(ctx, s, t, cols, "USE INDEX ()"); err != nil {
		return entries, rows, err
	}
	entries, err = digest(ctx, s, t, cols, "FORCE INDEX ("+sqlquote.Identifier(ix.Name)+")")
	return entries, rows, err
}

func digestText(d dml.EntryDigest) rowDigest {
	return rowDigest{strconv.FormatUint(d.Count, 10), strconv.FormatUint(d.Sum, 10)}
}

// rowDigest is the number of rows and the sum of their checksums. It does not depend on row order.
type rowDigest struct{ count, sum string }

// digest computes the rowDigest of the given columns over all rows. hint is an index hint that selects the access path. It may name
// an invisible index.
func digest(ctx context.Context, s Session, t *schema.Table, cols []*schema.Column, hint string) (rowDigest, error) {
	parts := make([]string, 0, 2*len(cols))
	for _, c := range cols {
		name := c.Reference()
		if column.IsVector(c.Type) {
			name = "CAST(" + name + " AS BINARY)"
		}
		parts = append(parts, "ISNULL("+name+")", name)
	}
	useInvisible := ""
	if hint != "" {
		useInvisible = "/*+ SET_VAR(tidb_opt_use_invisible_indexes = ON) */"
	}
	row, err := s.Row(ctx, t, fmt.Sprintf("SELECT %s COUNT(*), IFNULL(SUM(CRC32(CONCAT_WS('|', %s))), 0) FROM %s %s",
		useInvisible, strings.Join(parts, ", "), qualifiedName(t), hint))
	if err != nil {
		return rowDigest{}, err
	}
	return rowDigest{row[0], row[1]}, nil
}

func qualifiedName(t *schema.Table) string {
	return sqlquote.Identifier(t.DB) + "." + sqlquote.Identifier(t.Name)
}

// checksums executes CHECKSUM TABLE. Tables with equal rows have equal checksums, regardless of where and in which order the rows
// are stored. The values differ from MySQL's, which depend on its row format. QUICK requests a checksum that is stored with the
// table. There is none, so the result is NULL.
func checksums(ctx context.Context, s Session, stmt *dialect.TableStmt) (*show.Result, error) {
	quick := len(stmt.Options) > 0 && stmt.Options[0] == "quick"
	res := show.NewResult(checksumColumns...)
	for _, name := range stmt.Tables {
		t, err := s.Table(name)
		if err != nil && !isNotFound(err) {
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

// checksum returns the sum of the row checksums modulo 2^32.
func checksum(ctx context.Context, s Session, t *schema.Table) (int64, error) {
	c, err := digest(ctx, s, t, t.Named(), "")
	if err != nil {
		return 0, err
	}
	sum, ok := new(big.Int).SetString(c.sum, 10)
	if !ok {
		return 0, fmt.Errorf("checksum of %s: invalid sum %q", t.Name, c.sum)
	}
	return sum.And(sum, big.NewInt(math.MaxUint32)).Int64(), nil
}
