package shell

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/types"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// reach describes what a statement or a stored program may do, as far as its text shows.
type reach struct {
	changed []string // databases
	named   []string // databases, also those that it only reads or refers to
	// droppedDatabases and droppedTables are the names in its DROP statements.
	droppedDatabases, droppedTables []string
	runs                            []object
	scheduled                       []string // databases that its events will change
	server                          bool     // it changes accounts or settings
	unknown                         bool     // it runs statements that the dumps do not show
}

// The kinds of object for what a write to a table or view does, and what a read of a view does.
const (
	onWrite              = program.Trigger
	onRead  program.Kind = "VIEW"
)

// object identifies a stored program, or a use of a table or view. Names are in lower case.
type object struct {
	kind program.Kind
	name program.Name
}

func objectOf(kind program.Kind, n program.Name, current string) object {
	return object{kind, program.Name{DB: strings.ToLower(cmp.Or(n.DB, current)), Name: strings.ToLower(n.Name)}}
}

// reachOf returns the direct reach of a statement that runs in the database current.
func reachOf(node ast.StmtNode, current string) (r reach) {
	targets, uses := effect.Targets(node), program.UsesOf(node)
	for _, t := range targets {
		r.changed = append(r.changed, cmp.Or(t.DB, current))
	}
	for _, t := range slices.Concat(targets, uses.Tables) {
		r.named = append(r.named, cmp.Or(t.DB, current))
	}
	for _, t := range effect.WrittenTables(node) {
		r.runs = append(r.runs, objectOf(onWrite, t, current))
	}
	r.server = effect.ChangesAccounts(node) || effect.Of(node) == effect.DefinesSchema && len(targets) == 0
	switch n := node.(type) {
	case *dialect.CreateViewStmt:
		return r // its functions do not run yet
	case *ast.DropDatabaseStmt:
		r.droppedDatabases = []string{n.Name.O}
	case *ast.DropTableStmt:
		if !n.IsView && n.TemporaryKeyword == ast.TemporaryNone {
			for _, t := range targets {
				r.droppedTables = append(r.droppedTables, cmp.Or(t.DB, current)+"."+t.Name)
			}
		}
	case *ast.CallStmt:
		r.call(program.Name{DB: n.Procedure.Schema.O, Name: n.Procedure.FnName.O}, current)
	case *dialect.SetStmt:
		r.server = setsGlobally(n)
	case *ast.ExecuteStmt:
		r.unknown = true
	}
	if _, creates := node.(*ast.CreateTableStmt); creates || effect.Of(node) != effect.DefinesSchema {
		r.read(uses, current)
	}
	return r
}

// read adds the functions and views that a statement evaluates.
func (r *reach) read(uses *program.Uses, current string) {
	for _, f := range uses.Functions {
		r.runs = append(r.runs, objectOf(program.Function, f, current))
	}
	for _, t := range uses.Tables {
		r.runs = append(r.runs, objectOf(onRead, t, current))
	}
}

func setsGlobally(n *dialect.SetStmt) bool {
	return slices.Contains(n.Scopes, dialect.ForGlobal) || slices.Contains(n.Scopes, dialect.ForInstance)
}

func (r *reach) call(procedure program.Name, current string) {
	r.runs = append(r.runs, objectOf(program.Procedure, procedure, current))
}

func (r *reach) join(other reach) {
	r.changed, r.named, r.runs = append(r.changed, other.changed...), append(r.named, other.named...), append(r.runs, other.runs...)
	r.scheduled = append(r.scheduled, other.scheduled...)
	r.droppedDatabases = append(r.droppedDatabases, other.droppedDatabases...)
	r.droppedTables = append(r.droppedTables, other.droppedTables...)
	r.server, r.unknown = r.server || other.server, r.unknown || other.unknown
}

// programs has the reach of stored programs and views. The zero value is empty.
//
// An object's reach only grows. Whether a later definition replaces an earlier one depends on the cluster, as with IF NOT EXISTS.
type programs map[object]reach

func (p *programs) add(o object, r reach) {
	if *p == nil {
		*p = programs{}
	}
	all := (*p)[o]
	all.join(r)
	(*p)[o] = all
}

// rename lets the tables of a RENAME or ALTER TABLE stand for each other, so that triggers and views follow their new names.
func (p *programs) rename(tables []program.Name, current string) {
	for i := 1; i < len(tables); i++ {
		for _, kind := range []program.Kind{onWrite, onRead} {
			a, b := objectOf(kind, tables[i-1], current), objectOf(kind, tables[i], current)
			p.add(a, reach{runs: []object{b}})
			p.add(b, reach{runs: []object{a}})
		}
	}
}

// define records a stored program, and returns the reach of its body. It fails for a syntax error. Other errors may be due to the
// schema, which the check lacks.
func (p *programs) define(h *program.Header, current string, mode sqlMode) (body reach, _ error) {
	if h.Body == "" {
		return body, nil
	}
	o := objectOf(h.Kind, h.Name, current)
	if h.Kind == program.Trigger {
		o = objectOf(h.Kind, h.Table, cmp.Or(h.Name.DB, current))
	}
	parser := dialect.Parser{Mode: mode}
	compiled, err := program.Compile(h, program.Options{
		Mode: mode, Columns: rowColumns(h.Body, mode),
		IsSystem:    func(name string) bool { _, known := sysvar.Lookup(strings.ToLower(name)); return known },
		ResolveType: func(string, *types.FieldType) (*tipb.FieldType, error) { return new(tipb.FieldType), nil },
		Parse: func(text string) (ast.StmtNode, error) {
			node, err := parser.Parse(text)
			if err == nil {
				body.join(reachOf(node, o.name.DB))
			}
			return node, err
		},
	})
	if e, ok := errors.AsType[*sqlerr.Error](err); ok && e.Code == mysql.ErrParse {
		return body, err
	}
	body.unknown = body.unknown || err != nil
	for _, procedure := range compiled.Uses.Procedures {
		body.call(procedure, o.name.DB)
	}
	p.add(o, body)
	return body, nil
}

// rowColumns returns the columns of NEW and OLD that a body names.
func rowColumns(body string, mode sqlMode) (columns []*program.Variable) {
	tokens := syntax.Parts(body, mode)
	for i := range tokens {
		row, _ := tokens[i].Identifier()
		if name, ok := tokens.At(i + 2).Identifier(); ok && tokens.Word(i+1) == "." && syntax.IsOneOf(strings.ToLower(row), "new|old") {
			columns = append(columns, &program.Variable{Name: name, Type: new(tipb.FieldType)})
		}
	}
	return columns
}

// defineView records that a write to a view may change the tables of its query, and that any use runs its functions.
func (p *programs) defineView(n *dialect.CreateViewStmt, current string) {
	var read, write reach
	uses, name := program.UsesOf(n.Select), program.Name{DB: n.ViewName.Schema.O, Name: n.ViewName.Name.O}
	read.read(uses, current)
	for _, t := range uses.Tables {
		write.changed, write.runs = append(write.changed, cmp.Or(t.DB, current)), append(write.runs, objectOf(onWrite, t, current))
	}
	p.add(objectOf(onRead, name, current), read)
	p.add(objectOf(onWrite, name, current), write)
}

// expand adds to r the reach of the programs that it runs. A procedure that no dump defines may change its own database.
func (p programs) expand(r reach) (all reach) {
	all.join(r)
	seen := map[object]bool{}
	for i := 0; i < len(all.runs); i++ {
		o := all.runs[i]
		if body, defined := p[o]; defined && !seen[o] {
			all.join(body)
		} else if !defined && o.kind == program.Procedure && o.name.DB != "sys" {
			all.changed, all.unknown = append(all.changed, o.name.DB), true
		}
		seen[o] = true
	}
	return all
}
