package apply

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/assign"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/sql-gateway/session"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
	"github.com/scree-db/scree/storage/kvclient"
)

// rowsKey is the cache key of a prepared statement. It holds everything that the statement's text depends on.
type rowsKey struct {
	kind      replica.ChangeKind
	db, table string
	rows      int
	missing   string // the columns that the row images omit
	omitted   replica.Omission
}

// configureForRows sets the session variables for row events: values are stored unchanged, and rejected if they do not fit.
func (a *Applier) configureForRows() {
	a.ses.Configure(map[string]string{
		"sql_mode":  "STRICT_ALL_TABLES,NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES",
		"time_zone": "+00:00", "foreign_key_checks": sysvar.OnOff(a.checks), "autocommit": "ON",
		"sql_safe_updates": "OFF", "tidb_dml_type": "standard", "timestamp": "0",
		"transaction_read_only": "OFF", "sql_require_primary_key": "OFF", "allow_auto_random_explicit_insert": "ON",
	}, time.UTC)
}

// maxAttempts bounds the attempts at a transaction that conflicts with others, like replica_transaction_retries in MySQL.
const maxAttempts = 10

// retryPause is the base of the exponential backoff between attempts.
const retryPause = 2 * time.Millisecond

// Apply implements replica.Session. The first attempt is optimistic. Retries are pessimistic, and wait for conflicting locks. A
// transaction in parts is not retried, because only the source has its earlier rows.
func (a *Applier) Apply(ctx context.Context, t *replica.Transaction, record replica.Record) error {
	mode := transaction.Optimistic
	for attempt := 1; ; attempt++ {
		continues := a.hasParts
		err := a.apply(ctx, t, record, mode)
		if a.hasParts = err == nil && t.Part; err == nil {
			return nil
		}
		a.ses.Txn().Rollback()
		if continues || attempt == maxAttempts || !clienterr.IsRetryable(err) || ctx.Err() != nil {
			return err
		}
		mode = transaction.Pessimistic
		if err := clock.Sleep(ctx, retryPause<<min(attempt, 6)); err != nil {
			return err
		}
	}
}

func (a *Applier) apply(ctx context.Context, t *replica.Transaction, record replica.Record, mode transaction.Mode) error {
	txn := a.ses.Txn()
	if !a.hasParts {
		if err := txn.Begin(ctx, mode, "OFF"); err != nil {
			return err
		}
	}
	var deleted deletedRows
	for rest := t.Changes; len(rest) > 0; {
		n := batchSize(rest)
		found, err := a.applyBatch(ctx, rest[:n])
		if err == nil && !found && !a.repeatsCascade(&deleted, t.Changes, len(t.Changes)-len(rest)) {
			err = sqlerr.New(mysql.ErrKeyNotFound, rest[0].Table)
		}
		if err != nil {
			return a.describeRowError(ctx, t, &rest[0], err)
		}
		rest = rest[n:]
	}
	if t.Part {
		return nil
	}
	open, err := txn.Open(ctx, mode)
	if err != nil {
		return err
	}
	if err := record(ctx, lockedRecord{open.Txn}); err != nil {
		return err
	}
	if err := txn.Commit(ctx); err != nil {
		if len(t.Changes) > 0 {
			return a.describeRowError(ctx, t, &t.Changes[0], err)
		}
		return err
	}
	return nil
}

// lockedRecord locks the channel's progress record before reading it. A pessimistic transaction does not check unlocked keys for
// conflicts at commit, so it would miss a takeover by another gateway.
type lockedRecord struct{ *kvclient.Txn }

// recordWait bounds the wait for the lock on the progress record, which a gateway holds while it commits.
const recordWait = 10 * time.Second

// Get implements replica.KV.
func (r lockedRecord) Get(ctx context.Context, key []byte) ([]byte, error) {
	if err := r.LockRead(ctx, [][]byte{key}, recordWait); err != nil {
		return nil, err
	}
	return r.Txn.Get(ctx, key)
}

// insertBatchSizes are the row counts of multi-row INSERTs. Fixed sizes keep the number of prepared statements small.
var insertBatchSizes = []int{128, 16}

// batchSize returns how many of the leading changes one statement can apply.
func batchSize(changes []replica.Change) int {
	first := &changes[0]
	for _, n := range insertBatchSizes {
		if first.Kind != replica.Insert || len(changes) < n {
			continue
		}
		same := 1
		for same < n && sameShape(first, &changes[same]) {
			same++
		}
		if same == n {
			return n
		}
	}
	return 1
}

func sameShape(a, b *replica.Change) bool {
	return a.Kind == b.Kind && a.Table == b.Table && a.DB == b.DB &&
		a.ForeignKeyChecks == b.ForeignKeyChecks && a.After.Missing() == b.After.Missing()
}

// applyBatch applies changes of the same shape with one statement. found is false if the row to update or delete is missing.
func (a *Applier) applyBatch(ctx context.Context, changes []replica.Change) (found bool, err error) {
	first := &changes[0]
	if a.checks != first.ForeignKeyChecks {
		a.checks = first.ForeignKeyChecks
		a.ses.Configure(map[string]string{"foreign_key_checks": sysvar.OnOff(a.checks)}, time.UTC)
	}
	st, err := a.statement(first, len(changes))
	if err != nil {
		return false, err
	}
	if err := a.checkPaddedCascade(st, first); err != nil {
		return false, err
	}
	var params []wire.Param
	for i := range changes {
		if params, err = st.params(params, &changes[i]); err != nil {
			return false, err
		}
	}
	if st.scan != nil { // it searches the snapshot, which may lack a row that the plain statement finds
		if found, err := st.scan.apply(ctx, params, len(st.after)); found || err != nil {
			return found, err
		}
	}
	_, affected, err := st.prepared.Run(ctx, params...)
	return affected > 0 || first.Kind == replica.Insert, err
}

// describeRowError adds the failed change's position in the source's log to err, as MySQL does.
func (a *Applier) describeRowError(ctx context.Context, t *replica.Transaction, c *replica.Change, err error) error {
	if clienterr.IsRetryable(err) || kvutil.IsUndetermined(err) || ctx.Err() != nil {
		return err
	}
	e := clienterr.Of(ctx, err)
	return errors.Join(sqlerr.Errorf(e.Code,
		"Could not execute %s event on table %s.%s; %s, Error_code: %d; the event's source log %s, end_log_pos %d",
		c.Kind, c.DB, c.Table, e.Message, e.Code, t.End.File, t.End.Pos), err)
}

// rowsStatement is a prepared statement that applies row events to one table.
type rowsStatement struct {
	table    *schema.Table
	logged   []*schema.Column
	prepared *session.InternalStatement
	// after lists the columns that are written, and before the columns that identify the row. Both are positions in logged,
	// one for each placeholder.
	after, before []int
	// search is the WHERE clause if no unique key finds the row, and ordered is set if it prefers some matches to others.
	search  string
	ordered bool
	scan    *resumedScan // nil if prepared alone finds the row
}

// statement returns the cached statement for a change. It prepares a new one if there is none or the table has been altered.
func (a *Applier) statement(c *replica.Change, rows int) (*rowsStatement, error) {
	key := rowsKey{c.Kind, c.DB, c.Table, rows, "", c.Omitted}
	for _, row := range []*replica.Row{c.Before, c.After} {
		if row != nil {
			key.missing += row.Missing() + ";"
		}
	}
	t, err := a.catalog.Current().BaseTable(c.DB, c.Table)
	if err != nil {
		return nil, err
	}
	if c.CaseSensitive {
		if err := checkSpelling(t, c.DB, c.Table, c.Renamed); err != nil {
			return nil, err
		}
	}
	if have := a.statements[key]; have != nil && have.table == t {
		return have, nil
	}
	st := &rowsStatement{table: t, logged: replica.Logged(t)}
	text, err := st.buildText(c, rows)
	if err != nil {
		return nil, err
	}
	if st.prepared, err = a.ses.Prepare(text); err != nil {
		return nil, fmt.Errorf("%s: %w", text, err)
	}
	if st.scan, err = a.newResumedScan(t, text, st.search, st.ordered); err != nil {
		return nil, fmt.Errorf("%s: %w", text, err)
	}
	a.statements[key] = st
	return st, nil
}

// buildText returns the statement's SQL, and records which columns its placeholders stand for.
func (st *rowsStatement) buildText(c *replica.Change, rows int) (string, error) {
	for _, row := range []*replica.Row{c.Before, c.After} {
		if row == nil {
			continue
		}
		if row.Len() > len(st.logged) {
			return "", sqlerr.Errorf(mysql.ErrBinlogRowWrongTableDef,
				"Table definition on source and replica does not match: %s.%s has %d columns on the source and %d on the replica",
				c.DB, c.Table, row.Len(), len(st.logged))
		}
	}
	if c.After != nil {
		if err := st.checkOmitted(c); err != nil {
			return "", err
		}
		for i, col := range st.logged[:c.After.Len()] {
			if !col.IsVirtual() && (c.After.Has(i) || usesDefaults(c) && hasImplicitDefault(col)) {
				st.after = append(st.after, i)
			}
		}
	}
	name := quotedName(st.table)
	switch c.Kind {
	case replica.Insert:
		row := ", (" + strings.TrimSuffix(strings.Repeat("?, ", len(st.after)), ", ") + ")"
		return "INSERT INTO " + name + " (" + st.names(st.after, "", ", ") + ") VALUES " + strings.Repeat(row, rows)[2:], nil
	case replica.Update:
		return "UPDATE " + name + " SET " + st.assignments(c) + st.where(c.Before), nil
	default:
		return "DELETE FROM " + name + st.where(c.Before), nil
	}
}

func quotedName(t *schema.Table) string {
	return sqlquote.Identifier(t.DB) + "." + sqlquote.Identifier(t.Name)
}

// usesDefaults reports whether the columns that the after image omits have their defaults.
func usesDefaults(c *replica.Change) bool {
	return c.Kind == replica.Insert || c.Omitted == replica.Reset
}

// checkOmitted returns an error if the value of a column that the after image omits is not known.
func (st *rowsStatement) checkOmitted(c *replica.Change) error {
	// A REPLACE names the key by which it has found the row.
	ambiguous := c.Omitted == replica.KeptOrReset && slices.ContainsFunc(st.table.Indexes, func(ix *schema.Index) bool {
		return ix.Unique && !slices.ContainsFunc(ix.Columns, func(part schema.IndexColumn) bool {
			return !c.After.Has(st.position(st.table.Columns[part.Offset]))
		})
	})
	for i, col := range st.logged[:c.After.Len()] {
		switch {
		case c.After.Has(i) || col.Generated != nil:
		case ambiguous:
			return sqlerr.Errorf(mysql.ErrNotSupportedYet,
				"The log omits column %s, which an UPDATE keeps and a REPLACE resets, and does not "+
					"show the statement: set binlog_row_image = FULL at the source, and copy the table again", col.Name)
		case usesDefaults(c) && hasLongFloatDefault(col):
			return sqlerr.Errorf(mysql.ErrNotSupportedYet, "The log omits column %s, whose default the source may have cut to six digits: "+
				"set binlog_row_image = FULL at the source, and copy the table again", col.Name)
		}
	}
	return nil
}

// hasLongFloatDefault reports whether a FLOAT's default has more than six digits. MySQL and MariaDB cut it to those whenever they
// rewrite the table's definition, also for statements such as OPTIMIZE TABLE.
func hasLongFloatDefault(c *schema.Column) bool {
	v, err := strconv.ParseFloat(c.Default, 32)
	if err != nil || c.Type.Tp != column.TypeFloat || c.HasScale() {
		return false
	}
	cut, err := strconv.ParseFloat(strconv.FormatFloat(v, 'g', 6, 32), 32)
	return err != nil || cut != v
}

// hasImplicitDefault reports whether an INSERT can omit a column only outside strict mode. A minimal row image then omits it too.
func hasImplicitDefault(c *schema.Column) bool {
	return c.Type.Flag&(column.FlagNotNull|column.FlagAutoIncr) == column.FlagNotNull && (!c.HasDefault || c.DefaultNull) &&
		c.DefaultExpr == "" && c.DefaultGenerated == "" && c.Generated == nil
}

func (st *rowsStatement) names(columns []int, suffix, between string) string {
	list := make([]string, len(columns))
	for i, c := range columns {
		list[i] = sqlquote.Identifier(st.logged[c].Name) + suffix
	}
	return strings.Join(list, between)
}

// assignments returns the SET clause of an UPDATE. Columns that the after image omits keep their values, also those with ON UPDATE,
// unless the change resets them.
func (st *rowsStatement) assignments(c *replica.Change) string {
	var list []string
	for i, col := range st.logged[:c.After.Len()] {
		switch name := sqlquote.Identifier(col.Name); {
		case slices.Contains(st.after, i):
			list = append(list, name+" = ?")
		case c.Omitted == replica.Reset:
			if col.Generated == nil {
				list = append(list, name+" = DEFAULT")
			}
		case !col.IsVirtual() && (col.OnUpdateNow || col.Generated != nil || len(st.after) == 0):
			list = append(list, name+" = "+name)
		}
	}
	return strings.Join(list, ", ")
}

// where returns a WHERE clause that finds the row by a unique key in its before image, or else by all of its logged columns.
func (st *rowsStatement) where(row *replica.Row) string {
	if st.before = st.uniqueKey(row); st.before != nil {
		clause := " WHERE " + st.names(st.before, " = ?", " AND ")
		for _, i := range st.before { // it does not visit the positions that it appends
			if col := st.logged[i]; col.Type.Tp == column.TypeSet {
				st.before, clause = append(st.before, i), clause+" AND "+exactSetCondition(col)
			}
		}
		return clause
	}
	var conds, order []string
	var ordered []int
	for i, col := range st.logged[:row.Len()] {
		if !row.Has(i) {
			continue
		}
		name := sqlquote.Identifier(col.Name)
		if col.Generated != nil && row.Missing() == "" { // in a partial image it may be part of the key
			if !col.IsVirtual() && col.Type.Tp != column.TypeJSON { // it may have been computed here, so a match is only preferred
				ordered, order = append(ordered, i), append(order, name+" <=> ? DESC")
			}
			continue
		}
		st.before = append(st.before, i)
		switch {
		case col.Type.Tp == column.TypeJSON:
			// A document that was copied as text has lost the types of its decimals and dates. And documents such as 1 and 1.0 are
			// equal but not the same. The closest match comes first.
			st.before, ordered = append(st.before, i), append(ordered, i, i)
			conds = append(conds, "("+name+" <=> CAST(? AS JSON) OR "+name+" <=> CAST(CAST(? AS CHAR) AS JSON))")
			order = append(order, name+" <=> CAST(? AS JSON) DESC", "CAST("+name+" AS BINARY) <=> CAST(CAST(? AS JSON) AS BINARY) DESC")
		case col.Type.Tp == column.TypeSet:
			conds = append(conds, exactSetCondition(col))
		case isText(col):
			st.before = append(st.before, i)
			conds = append(conds, name+" <=> ? AND CAST(CONVERT("+name+" USING utf8mb4) AS BINARY) <=> CAST(? AS BINARY)")
		default:
			conds = append(conds, name+" <=> ?")
		}
	}
	clause := " WHERE " + strings.Join(conds, " AND ")
	if st.before = append(st.before, ordered...); order != nil {
		clause += " ORDER BY " + strings.Join(order, ", ")
	}
	st.search, st.ordered = clause+" LIMIT 1", order != nil
	return st.search
}

// exactSetCondition compares all 64 bits of a SET. Without the cast, a SET and a number are compared as DOUBLE.
func exactSetCondition(c *schema.Column) string {
	return "CAST(" + sqlquote.Identifier(c.Name) + " AS UNSIGNED) <=> ?"
}

// isString reports whether a column holds text or bytes, and no members.
func isString(c *schema.Column) bool { return c.IsString() && len(c.Type.Elems) == 0 }

// isText reports whether a column has a collation, under which different values may compare equal.
func isText(c *schema.Column) bool { return isString(c) && schema.HasCollation(c.Type) }

// uniqueKey returns the columns of the primary key, or else of a unique key on NOT NULL columns. The key must be complete in row,
// and have no prefix or generated column. It returns nil if there is no such key.
func (st *rowsStatement) uniqueKey(row *replica.Row) []int {
	var found []int
	for _, ix := range st.table.Indexes {
		if !ix.Unique {
			continue
		}
		var columns []int
		for _, part := range ix.Columns {
			at := st.position(st.table.Columns[part.Offset])
			if !row.Has(at) || part.Length >= 0 ||
				st.logged[at].Type.Flag&column.FlagNotNull == 0 || st.logged[at].Generated != nil {
				columns = nil
				break
			}
			columns = append(columns, at)
		}
		if columns != nil && (found == nil || ix.Primary) {
			found = columns
		}
	}
	return found
}

func (st *rowsStatement) position(c *schema.Column) int { return slices.Index(st.logged, c) }

// params appends the parameter values for a change.
func (st *rowsStatement) params(to []wire.Param, c *replica.Change) ([]wire.Param, error) {
	add := func(row *replica.Row, i int) error {
		val, ft, err := row.Value(i, st.logged[i])
		to = append(to, wire.Param{Value: val, Type: ft})
		return err
	}
	for _, i := range st.after {
		if !c.After.Has(i) {
			implicit, err := st.logged[i].Initial()
			if err != nil {
				return nil, err
			}
			to = append(to, wire.Param{Value: implicit, Type: st.logged[i].Type})
			continue
		}
		if err := add(c.After, i); err != nil {
			return nil, err
		}
		p, ft := &to[len(to)-1], st.logged[i].Type
		if err := c.After.CheckEncoding(i, st.logged[i], p.Value); err != nil {
			return nil, err
		}
		if ft.Tp == column.TypeEnum && p.Value.Kind() == datum.Int64 && p.Value.Int64() == 0 {
			*p = wire.Param{Value: datum.NewUint64(0), Type: ft} // the error value, which strict mode rejects as a number
		}
	}
	for _, i := range st.before {
		if err := add(c.Before, i); err != nil {
			return nil, err
		}
		if p, ft := &to[len(to)-1], st.logged[i].Type; ft.Tp == column.TypeDouble && p.Value.Kind() == datum.Float64 {
			p.Value = datum.NewFloat64(assign.RoundFloat(ft, p.Value.Float64())) // as it was when the row was stored
		}
	}
	return to, nil
}
