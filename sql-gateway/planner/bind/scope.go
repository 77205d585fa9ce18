package bind

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/internal/spelling"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// RowIDName is TiDB's name for the number that identifies the rows of a table whose primary key does not.
const RowIDName = "_tidb_rowid"

// name is one column that names can refer to.
type name struct {
	col             *scalar.Column
	db, table, attr string // lower case; table is the alias
	// What the client is told of the column.
	label, tableLabel, origTable, origName, origDB string
	origin                                         *schema.Table   // that of origTable
	declared                                       *tipb.FieldType // see logical.Field
	// merged: the column of a USING or NATURAL join that its twin stands for; found only when qualified.
	merged bool
	// hidden columns are not in stars. The row id is found by its name, others are not.
	hidden bool
	// buffered is rel.isBuffered of the derived table or view that has the column.
	buffered bool
	// invisible columns are found by their names alone.
	invisible bool
	// guard is the table or view whose column the name resolves to, and nil for other columns. guardedAs is the column's name there,
	// if that is not label. authorized are the actions on the column that have been allowed.
	guard      *privilege.Guard
	guardedAs  string
	authorized account.Privileges
	// inputs are the columns that a column of a view is computed from, if reading them has not been authorized.
	inputs []*name
}

// listed reports whether * stands for the column, among others.
func (n *name) listed() bool { return !n.hidden && !n.invisible && !n.merged }

// scope is the list of names of a FROM clause; parent is the enclosing query's, for correlated subqueries.
type scope struct {
	names  []*name
	parent *scope
	// clause is the enclosing query's expression context: it must learn of the columns that inner queries use.
	owner *clause
	ctes  *cteScope
	// tables by alias in this FROM, for qualified stars and 1066.
	sources []*source
	// before are the names that a LATERAL derived table sees of its own FROM clause: those of the tables before it.
	before []*name
	// use gives the action on the tables of this FROM clause. nil means SELECT.
	use tableUse
	// locked is set if the query block has a locking clause.
	locked bool
	index  nameIndex
}

// nameIndex groups the names of a scope by their column names, so that a statement that names many columns binds in linear time.
type nameIndex struct {
	of       []*name // the names that it was built for
	byColumn map[string][]*name
	searches int
}

// maxLinearSearches is the number of searches in a scope, and of its names, up to which no index is built.
const maxLinearSearches = 16

// candidates returns a subset of the scope's names, in their order, that includes those with the given column name.
func (s *scope) candidates(column string) []*name {
	ix := &s.index
	if len(s.names) <= maxLinearSearches {
		return s.names
	}
	if len(ix.of) != len(s.names) || &ix.of[0] != &s.names[0] {
		*ix = nameIndex{of: s.names}
	}
	if ix.searches++; ix.searches <= maxLinearSearches {
		return s.names
	}
	if ix.byColumn == nil {
		ix.byColumn = make(map[string][]*name, len(s.names))
		for _, n := range s.names {
			ix.byColumn[n.attr] = append(ix.byColumn[n.attr], n)
		}
	}
	return ix.byColumn[column]
}

// source is one table of a FROM clause.
type source struct {
	inBranch bool // see position.outerBranch

	db, alias string // lower case
	table     *schema.Table
	guard     *privilege.Guard // of a table or view
	names     []*name
	scan      *logical.Scan
	// cols are the columns of a base table in its order, virtual ones included, and the hidden row id; offsets are theirs in the table.
	cols    []*scalar.Column
	offsets []int
	// stored are the same for those that change rows. They compute virtual columns themselves, and find NULL in their places.
	stored []*scalar.Column
	// view is the plan of a view, and viewOf the view, or that which a table is changed through.
	view   logical.Node
	viewOf *schema.Table
	// block is the query block of a view to which a locking clause on the view applies, or nil.
	block *selectBuilder
}

func (s *scope) columns() []*scalar.Column {
	cols := make([]*scalar.Column, len(s.names))
	for i, n := range s.names {
		cols[i] = n.col
	}
	return cols
}

// matches reports whether a (qualified) column name means n.
func (n *name) matches(c *ast.ColumnName) bool {
	if n.attr != c.Name.L || n.attr == "" {
		return false
	}
	if c.Table.L == "" {
		return !n.merged
	}
	return n.table == c.Table.L && (c.Schema.L == "" || n.db == "" || n.db == c.Schema.L)
}

// lookUp searches this scope alone. It authorizes nothing, so only builder.findColumn may call it.
func (s *scope) lookUp(c *ast.ColumnName, in string) (*name, error) {
	var hit *name
	for _, n := range s.candidates(c.Name.L) {
		if !n.matches(c) || hit != nil && hit.col == n.col {
			continue
		}
		if hit != nil {
			return nil, sqlerr.New(mysql.ErrNonUniq, columnText(c), in)
		}
		hit = n
	}
	return hit, nil
}

// unknownColumn is error 1054, with the column that was meant if one has a similar name that the user may know.
func (c *clause) unknownColumn(cn *ast.ColumnName) error {
	var names []string
	for s := c.scope; s != nil; s = s.parent {
		for _, n := range s.names {
			if !n.hidden && (cn.Table.L == "" || cn.Table.L == n.table) && c.b.ctx.shows(n) {
				names = append(names, n.label)
			}
		}
	}
	unknown := sqlerr.New(mysql.ErrBadField, columnText(cn), c.where)
	return sqlerr.Newf(mysql.ErrBadField, "%s%s", unknown, spelling.DidYouMean(cn.Name.O, names))
}

func columnText(c *ast.ColumnName) string {
	parts := make([]string, 0, 3)
	for _, p := range []string{c.Schema.O, c.Table.O, c.Name.O} {
		if p != "" {
			parts = append(parts, p)
		}
	}
	return strings.Join(parts, ".")
}

// addSource enters a table; two with the same name in one FROM are error 1066.
func (s *scope) addSource(src *source) error {
	for _, o := range s.sources {
		if o.alias == src.alias && o.db == src.db {
			return sqlerr.New(mysql.ErrNonuniqTable, src.alias)
		}
	}
	s.sources = append(s.sources, src)
	s.names = append(s.names, src.names...)
	return nil
}

// columnNames puts names as a statement has to write them, to find them in this scope.
func (s *scope) columnNames(names []*name) []*ast.ColumnName {
	tables := make(map[string]int)
	for _, src := range s.sources {
		tables[src.alias]++
	}
	columns := make([]*ast.ColumnName, len(names))
	for i, n := range names {
		columns[i] = &ast.ColumnName{Table: ast.NewCIStr(n.tableLabel), Name: ast.NewCIStr(n.label)}
		if tables[n.table] > 1 {
			columns[i].Schema = ast.NewCIStr(n.db)
		}
	}
	return columns
}
