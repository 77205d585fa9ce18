package interpreter

import (
	"cmp"
	"strings"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
)

// Compile compiles the routine or event that a statement defines.
func Compile(h *program.Header, o *schema.Origin) (*program.Program, error) {
	return compile(h, o, nil)
}

// CompileRoutine compiles a routine or event of the schema.
func CompileRoutine(r *schema.Routine) (*program.Program, error) {
	return Compile(r.Header(), &r.Origin)
}

// CompileTrigger compiles trigger tr of table t.
func CompileTrigger(t *schema.Table, tr *schema.Trigger) (*program.Program, error) {
	return compile(tr.Header(t), &tr.Origin, t.Variables())
}

// compile compiles a program with the settings that were in effect when it was created.
func compile(h *program.Header, o *schema.Origin, columns []*program.Variable) (*program.Program, error) {
	_, mode, err := sysvar.ParseSQLMode(o.SQLMode)
	if err != nil {
		return nil, err
	}
	connection, _, _ := strings.Cut(o.Collate, "_") // literals have this character set, and not the client's
	parser := &dialect.Parser{Mode: mode, Charset: cmp.Or(connection, o.Charset), Collation: o.Collate}
	return program.Compile(h, program.Options{
		Mode: mode, Columns: columns,
		Parse:       parser.Parse,
		IsSystem:    func(name string) bool { _, known := sysvar.Lookup(strings.ToLower(name)); return known },
		ResolveType: o.VariableType,
	})
}
