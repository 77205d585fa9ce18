package infoschema

import (
	"context"
	"slices"
	"strings"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
)

// PerformanceName is the name of the database that shows the cluster's current activity and the statistics of its statements.
const PerformanceName = "performance_schema"

// Performance is the state that only the tables of performance_schema show.
type Performance interface {
	// ForPeer reports whether the reader is another gateway, which asks for this gateway's rows only.
	ForPeer() bool
	// OwnsConnection reports whether a connection ID is one of this gateway, or 0 for the server's own work.
	OwnsConnection(id uint64) bool
	// Logins returns the connection counts of the users that the reader may see.
	Logins() []Logins
	// UserVariables returns the reader's connection ID and user variables. A value is nil or a string.
	UserVariables() (connection uint64, values map[string]any)
	// TableUsage returns this gateway's counters of tables and indexes.
	TableUsage() *insight.TableUsage
	// Channels returns the channels from which the cluster replicates.
	Channels(ctx context.Context) ([]Channel, error)
	// ResetStatements empties this gateway's statement summary.
	ResetStatements()
}

// performanceTable describes a table of performance_schema. Its rows are those of rows at every gateway, restricted to what the
// reader may see, and merged if they have the same key.
type performanceTable struct {
	name    string
	columns string // in the format of definitions
	// zeros names further columns, which are counters of what Scree does not measure. They follow the others, and read 0.
	zeros string
	// rows produces this gateway's rows. It is nil if Scree has nothing that the table describes.
	rows func(context.Context, *request) error
	// gathered is set if each gateway has its own rows.
	gathered bool
	// keys is the number of leading columns that identify a row of a summary; see mergeRows. It is 0 for other tables.
	keys int
	// ofTables is set for a summary whose second and third columns name a table. It has rows only for tables that the reader sees.
	ofTables bool
	// owner names the column with a connection ID. Rows of other users' connections require PROCESS.
	owner string
	// needs is a privilege that reading the table requires.
	needs account.Privileges
	// reset implements TRUNCATE TABLE for this gateway. It is nil if the table cannot be truncated.
	reset func(Source)
}

// performanceTables is assigned by init, because some tables read others.
var performanceTables []performanceTable

func init() {
	performanceTables = slices.Concat(variableTables(), sessionTables(), lockTables(), summaryTables(), channelTables(),
		absentTables())
}

// performanceDefinitions returns the definitions of the tables.
func performanceDefinitions() (tables []*schema.Table) {
	for _, p := range performanceTables {
		t := virtualTable(PerformanceName, p.name, p.columns)
		for _, name := range strings.Fields(p.zeros) {
			addColumns(t, name+" u")
		}
		tables = append(tables, t)
	}
	return tables
}

// findPerformance returns the description of t, or nil if t is not a table of performance_schema.
func findPerformance(t *schema.Table) *performanceTable {
	i := slices.IndexFunc(performanceTables, func(p performanceTable) bool { return p.name == t.Name })
	if i < 0 || t.DB != PerformanceName {
		return nil
	}
	return &performanceTables[i]
}

// Needs returns the global privilege that reading a table of performance_schema requires, or 0.
func Needs(t *schema.Table) account.Privileges {
	if p := findPerformance(t); p != nil {
		return p.needs
	}
	return 0
}

// CanReset reports whether TRUNCATE TABLE applies to t as Reset.
func CanReset(t *schema.Table) bool {
	p := findPerformance(t)
	return p != nil && p.reset != nil
}

// Reset resets this gateway's statistics behind a table for which CanReset is true.
func Reset(t *schema.Table, src Source) { findPerformance(t).reset(src) }

// request collects the rows of a table of performance_schema.
type request struct {
	*scope
	table *schema.Table
	rows  []Row
}

// cells are the values of a row by column name.
type cells map[string]any

// add appends a row. It ignores values for which the table has no column, so that related tables can share their producer. Omitted
// counters and timers are 0, as in MySQL without their instrument, and other omitted columns are NULL.
func (r *request) add(v cells) {
	row := make(Row, len(r.table.Columns))
	for i, c := range r.table.Columns {
		value, ok := v[c.Name]
		if !ok && isCounter(c.Name) {
			value = uint64(0)
		}
		row[i] = value
	}
	r.rows = append(r.rows, row)
}

// performanceRows returns the rows of a table of performance_schema.
func performanceRows(ctx context.Context, t *schema.Table, src *scope) ([]Row, error) {
	p, r := findPerformance(t), &request{scope: src, table: t}
	if p.rows == nil {
		return nil, nil
	}
	if err := p.rows(ctx, r); err != nil {
		return nil, err
	}
	if p.gathered && !src.ForPeer() {
		others, err := src.PeerRows(ctx, t)
		if err != nil {
			return nil, err
		}
		if p.ofTables {
			others = withKnownKeys(others, r.rows, p.keys)
		}
		r.rows = append(r.rows, others...)
	}
	p.complete(t, r.rows)
	if p.keys > 0 {
		return mergeRows(t, r.rows, p.keys), nil
	}
	if p.owner == "" || src.Access().Has(account.Process) {
		return r.rows, nil
	}
	return ownRows(ctx, src.Source, r.rows, t.Column(p.owner).Offset)
}

// complete extends rows to all columns of t, and fills those that a producer or a gateway of an earlier release has omitted.
func (p *performanceTable) complete(t *schema.Table, rows []Row) {
	firstZero := len(t.Columns) - len(strings.Fields(p.zeros))
	for i, row := range rows {
		row = append(row, make(Row, len(t.Columns)-len(row))...)
		for k, c := range t.Columns {
			switch {
			case row[k] != nil:
			case strings.HasPrefix(c.Name, "QUANTILE_"): // a quantile is an upper bound
				row[k] = row[t.Column("MAX_TIMER_WAIT").Offset]
			case k >= firstZero || strings.HasPrefix(c.Name, "MAX_"):
				row[k] = uint64(0)
			}
		}
		rows[i] = row
	}
}

// ownRows returns the rows whose column owner has the ID of a connection that the reader sees in the process list.
func ownRows(ctx context.Context, src Source, rows []Row, owner int) ([]Row, error) {
	processes, err := rowsOf(ctx, src, "CLUSTER_PROCESSLIST", "ID")
	visible := make(map[uint64]bool)
	for _, p := range processes {
		visible[unsigned(p[0])] = true
	}
	return slices.DeleteFunc(rows, func(row Row) bool { return !visible[unsigned(row[owner])] }), err
}

// rowsOf returns some columns of a table of information_schema.
func rowsOf(ctx context.Context, src Source, table string, columns ...string) ([]Row, error) {
	t, err := src.Schema().Table(Name, table)
	if err != nil {
		return nil, err
	}
	rows, err := Rows(ctx, t, src, nil)
	for i, row := range rows {
		rows[i] = make(Row, len(columns))
		for k, name := range columns {
			rows[i][k] = row[t.Column(name).Offset]
		}
	}
	return rows, err
}
